#include "runtime/proof/needed_payloads.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <set>

namespace skein {

LostPayloads lost_payloads(const EventLog& log, const std::vector<NeededPayload>& needed) {
  LostPayloads lost;
  for (const NeededPayload& one : needed) {
    Result<Payload> payload = log.payload(one.digest);
    if (payload)
      OPENSSL_cleanse(payload->mutable_data()->data(), payload->data().size());
    else
      (payload.refusal().code == Errc::not_found ? lost.missing : lost.damaged).push_back(one);
  }
  return lost;
}

Result<void> report_lost(const LostPayloads& lost) {
  if (lost.damaged.empty() && lost.missing.empty()) return {};
  std::string text = "the event log is damaged: ";
  if (!lost.damaged.empty()) text += "a payload cannot be verified, of " + owners_of(lost.damaged) + "; ";
  if (!lost.missing.empty()) text += "a payload is missing, of " + owners_of(lost.missing) + "; ";
  return Refusal{Errc::fault, text +
                                  "a running manager fetches it from the others; if none has it, "
                                  "remove and purge a secret or config, rotate a token, or restore a backup"};
}

// A payload is erased after the state has stopped needing it.
Result<void> check_needed_payloads(const EventLog& log, Gateway& gateway) {
  std::vector<NeededPayload> needed;
  const auto read_needed = [&needed](const View& state) { needed = needed_payloads(state); };
  gateway.read(read_needed);
  LostPayloads lost = lost_payloads(log, needed);
  // A failed read through the gateway starts the repair.
  for (const auto* list : {&lost.damaged, &lost.missing})
    for (const NeededPayload& one : *list) (void)gateway.payload(one.digest);
  if (lost.missing.empty()) return report_lost(lost);
  gateway.read(read_needed);
  std::set<std::string> still_needed;
  for (const NeededPayload& one : needed) still_needed.insert(one.digest);
  std::erase_if(lost.missing, [&](const NeededPayload& one) { return !still_needed.contains(one.digest); });
  return report_lost(lost);
}

}  // namespace skein
