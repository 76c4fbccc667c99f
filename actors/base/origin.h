// Origin: who and why, for the records that decisions become.
#pragma once
#include <cstdint>
#include <string>
#include <utility>

#include "actors/base/messages.h"
#include "actors/plan/service/decision_cause.h"

namespace skein {

// Of a command from outside. `node_id`: this manager.
inline Origin origin_of(const Submit& submit, const std::string& node_id) {
  Origin origin;
  const bool logs_access = submit.command->has_log_access();  // which is remembered as no command
  origin.set_principal(submit.caller.principal);
  origin.set_via(submit.caller.via);
  origin.set_reason(submit.caller.reason);
  origin.set_acting_as(submit.caller.acting_as);
  const std::string& given_on = submit.caller.node_id.empty() ? node_id : submit.caller.node_id;
  origin.set_node_id(logs_access ? submit.command->log_access().node_id() : given_on);
  if (!logs_access) origin.set_command_id(submit.command->id());
  if (!submit.fingerprint.empty()) origin.set_command_fingerprint(submit.fingerprint);
  if (submit.of_revert) origin.MergeFrom(*submit.of_revert);
  const auto* kind = Command::descriptor()->FindFieldByNumber(submit.command->body_case());
  if (kind != nullptr) origin.set_command_kind(kind->message_type()->name());
  return origin;
}

// Of the leader's own decision, caused by the record at `cause`.
inline Origin own_origin(std::string via, const std::string& node_id, std::uint64_t cause) {
  Origin origin;
  origin.set_principal("skein");
  origin.set_via(std::move(via));
  origin.set_node_id(node_id);
  origin.set_cause_index(cause);
  return origin;
}

// Of a decision about a task or a service.
inline Origin own_origin(std::string via, const std::string& node_id, const plan::DecisionCause& cause) {
  Origin origin = own_origin(std::move(via), node_id, cause.index);
  Cause& stored = *origin.mutable_cause();
  stored.set_kind(cause.kind);
  stored.set_object(cause.object);
  for (const Cause::Kind kind : cause.also_needed) stored.add_also_needed(kind);
  if (cause.index != 0) return origin;
  stored.set_revision(cause.revision);
  stored.set_position(cause.position);
  return origin;
}

}  // namespace skein
