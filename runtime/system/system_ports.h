// The real clock and the real chance. The only places where this process reads either.
//
// SystemClock: CLOCK_REALTIME. SystemRng: getrandom(2), good for ids, salts and secrets. Threads: any at once.
#pragma once
#include <memory>

#include "events/base/clock.h"
#include "events/base/rng.h"

namespace skein {

class SystemClock final : public Clock {
 public:
  WallTime now() const override;
  std::int64_t steady_ns() const override;  // CLOCK_BOOTTIME: goes on while the machine is suspended
};

class SystemRng final : public Rng {
 public:
  std::uint64_t next() override;
};

}  // namespace skein
