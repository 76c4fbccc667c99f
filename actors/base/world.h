// World: what actors may know besides their mailbox: the time, random numbers and payloads. Immutable; any thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "events/base/clock.h"
#include "events/base/clock_jump.h"
#include "events/base/result.h"
#include "events/base/rng.h"
#include "events/proto/record.pb.h"

namespace skein {

class AlarmPort;
struct CertificatePorts;

struct World {
  const Clock* clock = nullptr;                                       // outlives the actor system
  std::function<std::unique_ptr<Rng>()> make_rng;                     // one generator an actor
  std::function<Result<Payload>(const std::string& digest)> payload;  // detached data; short reads only
  std::shared_ptr<const CertificatePorts> certificates = {};          // null: a leader makes and orders none
  // The last jump forward before this reading of `clock`.
  std::function<ClockJump(WallTime now)> jump_before = [](WallTime) { return ClockJump{}; };
  // The first term of the drill that this manager leads (actors/plan/node/drill.h); 0: it is no drill. Any thread.
  std::function<std::uint64_t()> drill_since = [] { return std::uint64_t{0}; };
  bool logs_problems = false;              // a leader runs the problems actor
  std::shared_ptr<AlarmPort> alarms = {};  // null: a leader sends none
};
using WorldPtr = std::shared_ptr<const World>;

}  // namespace skein
