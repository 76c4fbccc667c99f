// The Outcome of a command that was refused. Pure.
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
  return outcome;
}

}  // namespace skein
