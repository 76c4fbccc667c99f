// A prune goes on when it cannot remove an object, as Docker's does. The daemon's log has the reason.
#pragma once
#include <spdlog/spdlog.h>

#include <string_view>

#include "events/base/result.h"

namespace skein {

inline void log_prune_failure(std::string_view kind, std::string_view name, const Refusal& refusal) {
  if (refusal.code == Errc::not_found || refusal.code == Errc::in_use || refusal.code == Errc::conflict) return;
  spdlog::warn("prune: cannot remove kind={} name={:?} error={:?}", kind, name, refusal.text);
}

}  // namespace skein
