#include "actors/manager/payload_repair.h"

#include <openssl/crypto.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "actors/manager/catch_up.h"
#include "events/base/id_map.h"
#include "events/store/chain.h"

namespace skein {
namespace {

// In Raft's ticks. A full check is delayed, so that the View can catch up and a new leader serves commands first.
constexpr unsigned kRepairSoonTicks = 20, kRepairRetryTicks = 100, kRepairPeriodTicks = 36'000;
constexpr int kRepairDigestsMax = 16'384;
constexpr std::size_t kRepairPartBytes = std::size_t{1} << 20U;
constexpr int kRepairPartPayloads = 512;  // appends wait while these are replaced, with two flushes each

std::vector<NeededPayload> repairable_payloads(const View& view) {
  std::vector<NeededPayload> needed = needed_payloads(view);
  add_registry_logins(view, needed);
  return needed;
}

bool can_read_payload(const EventLog& log, const std::string& digest) {
  Result<Payload> payload = log.payload(digest);
  if (payload) OPENSSL_cleanse(payload->mutable_data()->data(), payload->data().size());
  return static_cast<bool>(payload);
}

Result<IdSet> stored_payloads(const EventLog& log) {
  const auto digests = log.payload_digests();
  if (!digests) return digests.refusal();
  return IdSet{digests->begin(), digests->end()};
}

// Returns how many it has stored. An append does not overwrite a damaged payload, so that is erased first. A backup
// postpones erasures: such a payload is left for the next attempt, and a missing one is not erased.
Result<std::size_t> replace_unreadable(EventLog& log, std::vector<Payload> payloads) {
  std::erase_if(payloads, [&log](const Payload& payload) { return can_read_payload(log, payload.digest()); });
  if (payloads.empty()) return std::size_t{0};
  const Result<IdSet> before = stored_payloads(log);
  if (!before) return before.refusal();
  for (const Payload& payload : payloads)
    if (before->contains(payload.digest()))
      if (const Result<void> erased = log.erase_payload(payload.digest()); !erased) return erased.refusal();
  const Result<IdSet> after = stored_payloads(log);
  if (!after) return after.refusal();
  AppendGroup group;
  group.payloads = std::move(payloads);
  std::erase_if(group.payloads, [&after](const Payload& payload) { return after->contains(payload.digest()); });
  if (group.payloads.empty()) return std::size_t{0};
  if (const Result<void> appended = log.append(group); !appended) return appended.refusal();
  return group.payloads.size();
}

}  // namespace

void PayloadRepair::check_all_soon() { ticks_until_all_ = kRepairSoonTicks; }

void PayloadRepair::check(const std::string& digest) {
  if (!lost_.contains(digest)) suspects_.insert(digest);
}

void PayloadRepair::tick(const std::vector<std::string>& others) {
  others_ = others;
  if (is_checking_) return;
  const bool checks_all = ticks_until_all_ > 0 && --ticks_until_all_ == 0;
  const bool retries = ticks_until_retry_ > 0 && --ticks_until_retry_ == 0;
  if (checks_all) ticks_until_all_ = kRepairPeriodTicks;
  if (checks_all || retries || !suspects_.empty()) begin_check(checks_all);
}

void PayloadRepair::begin_check(bool checks_all) {
  is_checking_ = true;
  suspects_.insert(lost_.begin(), lost_.end());
  host_.with_view(
      CatchUpHost::Lane::beside, [this, checks_all, chosen = std::exchange(suspects_, {})](const View& view) {
        std::vector<NeededPayload> needed = repairable_payloads(view);
        if (!checks_all) std::erase_if(needed, [&](const NeededPayload& one) { return !chosen.contains(one.digest); });
        return [this, needed = std::move(needed)](EventLog& log) mutable -> CatchUpHost::Then {
          std::erase_if(needed, [&](const NeededPayload& one) { return can_read_payload(log, one.digest); });
          return [this, unreadable = std::move(needed)] { checked(unreadable); };
        };
      });
}

// A loss is reported only after two checks: the payload may have been erased after the View was read.
void PayloadRepair::checked(std::vector<NeededPayload> unreadable) {
  is_checking_ = false;
  const std::set<std::string> before = std::exchange(lost_, {});
  RaftMessage body;
  for (const NeededPayload& one : unreadable) {
    lost_.insert(one.digest);
    if (body.payloads_ask().digests_size() < kRepairDigestsMax) body.mutable_payloads_ask()->add_digests(one.digest);
  }
  ticks_until_retry_ = lost_.empty() ? 0 : kRepairRetryTicks;
  if (!lost_.empty())
    for (const std::string& other : others_) host_.send(other, body);
  std::erase_if(unreadable, [&](const NeededPayload& one) { return !before.contains(one.digest); });
  const std::string owners = owners_of(unreadable);
  if (std::exchange(reported_, owners) == owners) return;
  if (!owners.empty()) spdlog::error("log: payloads are missing or damaged of={:?}", owners);
  host_.report_lost_payloads(owners);
}

void PayloadRepair::asked(const std::string& by, const PayloadsAsk& ask) {
  if (std::ranges::find(others_, by) == others_.end()) return;
  host_.beside([this, by, ask](EventLog& log) -> CatchUpHost::Then {
    auto body = std::make_shared<RaftMessage>();
    std::size_t bytes = 0;
    for (int at = 0; at < ask.digests_size() && bytes < kRepairPartBytes; ++at)
      if (Result<Payload> payload = log.payload(ask.digests(at))) {
        bytes += payload->ByteSizeLong();
        *body->mutable_payloads_part()->add_payloads() = *std::move(payload);
        if (body->payloads_part().payloads_size() == kRepairPartPayloads) break;
      }
    return [this, by, body] {
      if (body->has_payloads_part()) host_.send(by, std::move(*body));
    };
  });
}

void PayloadRepair::part(const PayloadsPart& part) {
  std::vector<Payload> payloads;
  for (const Payload& payload : part.payloads())
    if (lost_.contains(payload.digest()) && payload.digest() == payload_digest(payload.salt(), payload.data()))
      payloads.push_back(payload);
  if (payloads.empty()) return;
  host_.with_view(CatchUpHost::Lane::between_appends, [this, payloads = std::move(payloads)](const View& view) mutable {
    std::set<std::string> needed;
    for (NeededPayload& one : repairable_payloads(view)) needed.insert(std::move(one.digest));
    std::erase_if(payloads, [&](const Payload& payload) { return !needed.contains(payload.digest()); });
    return [this, wanted = std::move(payloads)](EventLog& log) mutable -> CatchUpHost::Then {
      return [this, count = replace_unreadable(log, std::move(wanted))] { stored(count); };
    };
  });
}

void PayloadRepair::stored(const Result<std::size_t>& count) {
  if (!count) return spdlog::error("log: cannot store repaired payloads error={:?}", count.refusal().text);
  if (*count == 0) return;
  spdlog::warn("log: missing or damaged payloads repaired from another manager count={}", *count);
  ticks_until_retry_ = 1;  // for those that did not fit into the answer
  host_.note_repaired_payloads();
}

}  // namespace skein
