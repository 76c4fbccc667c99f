#include "runtime/acme/acme_service.h"

#include <spdlog/spdlog.h>

#include <string>

#include "runtime/acme/acme_answers.h"
#include "runtime/acme/acme_client.h"
#include "runtime/acme/challenge_probe.h"
#include "runtime/acme/delegated_name.h"

namespace skein::acme {
namespace {

template <class T>
AcmeAnswer answer_of_program(const Result<T>& result) {
  return result ? AcmeAnswer{} : AcmeAnswer{.error = AcmeError{{}, one_line(result.refusal().text), 0}};
}

DnsProof delegated_proof(DnsProof proof) {
  proof.set_name(delegated_name(proof.name()));
  return proof;
}

}  // namespace

void AcmeService::call(AcmeCall call, std::function<void(AcmeAnswer)> answer) {
  if (stopped_) return;
  const bool runs_program = call.kind == AcmeCall::Kind::publish || call.kind == AcmeCall::Kind::withdraw;
  const std::string record = call.dns.name();
  auto job = [this, call = std::move(call), answer = std::move(answer)] {
    if (stopped_) return;
    AcmeAnswer answered = carry_out(call);
    if (!answered.session) answered.session = call.session;
    if (!stopped_) answer(std::move(answered));
  };
  if (!runs_program) return pool_.post(std::move(job));
  records_.post(record, [job = std::move(job)](const Lanes::Turn&) { job(); });
}

AcmeAnswer AcmeService::carry_out(const AcmeCall& call) const {
  const IsStopped is_stopped = [this] { return stopped_.load(); };
  switch (call.kind) {
    case AcmeCall::Kind::probe_entries:
      return probe_entry_nodes(call, is_stopped);
    case AcmeCall::Kind::probe_name:
      return probe_public_name(call, is_stopped);
    case AcmeCall::Kind::find_program:
      return answer_of_program(find_dns_program(programs_, call.dns.program()));
    case AcmeCall::Kind::publish:
      return answer_of_program(run_dns_program(programs_, "present", delegated_proof(call.dns), is_stopped));
    case AcmeCall::Kind::withdraw:
      if (const Result<void> done = run_dns_program(programs_, "cleanup", delegated_proof(call.dns), is_stopped); !done)
        spdlog::warn("certificates: a DNS record may remain name={} error={:?}", call.dns.name(), done.refusal().text);
      return {};
    default:
      return ask_acme_server(call, is_stopped);
  }
}

void AcmeService::stop() {
  stopped_ = true;
  pool_.close();
}

}  // namespace skein::acme
