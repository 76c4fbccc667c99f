// crash_loudly: what an actor does with an exception that leaves a handler. None may; one that does is a broken
// invariant, so the process stops with the reason and a restart folds the log (docs/dev/design/supervision.md).
#pragma once
#include <spdlog/spdlog.h>

#include <cstdlib>
#include <exception>
#include <string_view>

namespace skein {

template <class Self>
void crash_loudly(Self self) {
  self->set_exception_handler([name = self->name()](std::exception_ptr& thrown) -> caf::error {
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& error) {
      spdlog::critical("daemon: stopping, an actor threw an exception actor={} error={:?}", name,
                       std::string_view{error.what()});
    } catch (...) {
      spdlog::critical("daemon: stopping, an actor threw an object of unknown type actor={}", name);
    }
    spdlog::shutdown();
    std::abort();
  });
}

}  // namespace skein
