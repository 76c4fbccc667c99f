// A program with one fault for each sanitizer to report. usage: planted_faults none|race|use-after-free|overflow
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <climits>
#include <cstdint>
#include <memory>
#include <string_view>
#include <thread>

#include "actors/base/caf_system.h"

namespace {

struct Counter {
  int value = 0;
  std::atomic<int> turn{0};  // always relaxed: it fixes who writes first, and gives the sanitizer no order

  void wait_for_turn(int wanted) const {
    while (turn.load(std::memory_order_relaxed) != wanted) std::this_thread::yield();
  }
};

caf::behavior counting_actor(caf::event_based_actor* /*self*/, Counter* counter) {
  return {[counter](std::int32_t step) {
    counter->turn.store(1, std::memory_order_relaxed);
    if (step == 0) counter->wait_for_turn(2);
    return counter->value += step + 1;
  }};
}

// The caller and an actor write one integer in turns. Only their messages order the writes, except with `race`.
int count_with_actor(bool race) {
  Counter counter;
  skein::SystemConfig config;
  caf::actor_system system{config};
  const caf::scoped_actor self{system};
  const caf::actor actor = system.spawn(counting_actor, &counter);
  if (race) {
    self->send(actor, std::int32_t{0});
    counter.wait_for_turn(1);
    ++counter.value;
    counter.turn.store(2, std::memory_order_relaxed);
    self->receive([](std::int32_t /*sum*/) {});
  }
  for (int round = 0; round < 10'000; ++round) {
    self->send(actor, std::int32_t{1});
    self->receive([&counter](std::int32_t /*sum*/) { ++counter.value; });
  }
  return counter.value;
}

int read_after_free() {
  auto owner = std::make_unique<int>(1);
  const int* volatile dangling = owner.get();
  owner.reset();
  return *dangling;
}

int overflow() {
  const volatile int largest = INT_MAX;
  return largest + 1;
}

}  // namespace

int main(int count, char** words) {
  const std::string_view fault = count > 1 ? words[1] : "none";
  if (fault == "use-after-free") return read_after_free();
  if (fault == "overflow") return overflow() % 2;
  return count_with_actor(fault == "race") > 0 ? 0 : 1;
}
