#include "runtime/history/log_reports.h"

#include <chrono>

namespace skein {
namespace {

Result<VerifiedLog> verify_in_memory(Gateway& gateway, const LogWatch& watch) {
  const Result<std::uint64_t> records = gateway.verify(watch);
  return records ? Result<VerifiedLog>{VerifiedLog{*records}} : records.refusal();
}

}  // namespace

Result<control::VerifyReport> verify_log(Gateway& gateway, LogAudit* audit, const control::VerifyRequest& request,
                                         const LogWatch& watch) {
  const auto began = std::chrono::steady_clock::now();
  control::VerifyReport report;
  if (audit != nullptr && request.repair()) {
    const Result<std::uint64_t> repaired = audit->repair(watch);
    if (!repaired) return repaired.refusal();
    report.set_repaired(*repaired);
  }
  const auto verified = audit != nullptr ? audit->verify(request.deep(), watch) : verify_in_memory(gateway, watch);
  if (!verified) return verified.refusal();
  report.set_records(verified->records);
  report.set_deep(request.deep() && audit != nullptr);
  report.set_payloads(verified->payloads);
  report.set_snapshots(verified->snapshots);
  report.set_seconds(std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count());
  return report;
}

Result<control::ReplayReport> replay_log(Gateway& gateway, const LogWatch& watch) {
  const Result<ReplayReport> replayed = gateway.replay(watch);
  if (!replayed) return replayed.refusal();
  control::ReplayReport report;
  report.set_records(replayed->records);
  report.set_events(replayed->events);
  report.set_seconds(replayed->seconds);
  report.set_replayed_digest(replayed->replayed_digest);
  report.set_live_digest(replayed->live_digest);
  report.set_index(replayed->index.value());
  return report;
}

}  // namespace skein
