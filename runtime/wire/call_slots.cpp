#include "runtime/wire/call_slots.h"

#include <functional>
#include <utility>

namespace skein {

CallSlots::Slot CallSlots::take(std::atomic<int>& taken, int max) {
  for (int count = taken.load(); count < max;)
    if (taken.compare_exchange_weak(count, count + 1)) return {&taken, [](std::atomic<int>* counter) { --*counter; }};
  return nullptr;
}

CallSlots::Slot CallSlots::for_unauthenticated(const std::string& from) {
  Slot of_address = take(by_address_.at(std::hash<std::string>{}(from) % kAddressCounters), kPerAddressMax);
  Slot of_all = of_address ? take(unauthenticated_, kUnauthenticatedMax) : nullptr;
  if (!of_all) return nullptr;
  return std::make_shared<std::pair<Slot, Slot>>(std::move(of_address), std::move(of_all));
}

}  // namespace skein
