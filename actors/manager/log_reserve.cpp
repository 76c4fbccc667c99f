#include "actors/manager/log_reserve.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "events/domain/problems.h"

namespace skein {
namespace {

constexpr unsigned kTicksBetweenRefills = 10;
constexpr const char* kNoSpaceForLog =
    "no space left on the disk that holds the event log; free some space, or drop old records with \"skein setting set "
    "log.keep-size SIZE\"";

bool leads_to_drop(const Event& event) {
  return event.has_setting_changed() || event.has_records_dropped() || event.has_tag_removed() ||
         event.has_revert_ended();
}

void note_reserve(LogState& state) {
  const bool has = state.args.log->has_reserve();
  if (std::exchange(state.has_reserve, has) == has) return;
  state.heard.set_own_warning(problems::kNoReserve, has ? "" : kNoSpaceForLog);
  if (!has) spdlog::error("log: only the space for a retention is left error={:?}", std::string_view{kNoSpaceForLog});
}

}  // namespace

Result<void> admit_to_reserve(LogState& state, const Decision& decision) {
  note_reserve(state);
  if (state.heard.most_are_without(*state.raft, problems::kNoReserve) ||
      std::ranges::any_of(decision.events, leads_to_drop))
    return {};
  state.refused_for_space = true;
  return Refusal{Errc::exhausted, kNoSpaceForLog};
}

bool follow_reserve(LogState& state) {
  note_reserve(state);
  if (!state.has_reserve && ++state.ticks_without_reserve % kTicksBetweenRefills == 0)
    state.args.disk->beside([](EventLog& log) { log.refill_reserve(); });
  return state.refused_for_space && state.heard.most_are_without(*state.raft, problems::kNoReserve) &&
         std::exchange(state.refused_for_space, false);
}

}  // namespace skein
