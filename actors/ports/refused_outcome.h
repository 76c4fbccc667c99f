// The Outcome of a command that was refused, and back. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/result.h"
#include "events/proto/commands.pb.h"

namespace skein {

inline Outcome refused(const std::string& command_id, const Refusal& refusal) {
  Outcome outcome;
  outcome.set_command_id(command_id);
  outcome.set_code(static_cast<std::uint32_t>(refusal.code));
  outcome.set_text(refusal.text);
  outcome.set_detail(static_cast<std::uint32_t>(refusal.detail));
  return outcome;
}

inline Detail detail_of(const Outcome& outcome) { return static_cast<Detail>(outcome.detail()); }

inline Refusal refusal_in(const Outcome& outcome) {
  return {static_cast<Errc>(outcome.code()), outcome.text(), detail_of(outcome)};
}

}  // namespace skein
