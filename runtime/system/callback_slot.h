// CallbackSlot: a callback that its owner replaces while other threads call it.
//
// After set() returns, the former callback does not run, so what it refers to can be destroyed. A callback must not
// call set(). Calls from several threads run at the same time.
#pragma once
#include <functional>
#include <memory>
#include <utility>

#include "runtime/system/gate.h"
#include "runtime/system/published.h"

namespace skein {

template <class... Args>
class CallbackSlot {
 public:
  void set(std::function<void(Args...)> callback) {
    auto next = std::make_shared<Entry>();
    next->callback = std::move(callback);
    const auto former = entry_.get();
    entry_.set_shared(std::move(next));
    if (former) former->calls.close();
  }

  // Does nothing if the slot is empty.
  void operator()(Args... args) const {
    for (auto entry = entry_.get(); entry && entry->callback; entry = entry_.get())
      if (const Gate::Pass pass = entry->calls.enter()) return entry->callback(std::forward<Args>(args)...);
  }

 private:
  struct Entry {
    std::function<void(Args...)> callback;
    mutable Gate calls;
  };
  Published<Entry> entry_;
};

}  // namespace skein
