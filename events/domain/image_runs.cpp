#include "events/domain/image_runs.h"

#include <algorithm>
#include <utility>

namespace skein::image_runs {
namespace {

// Of one spec version. Repeated reports cost a node nothing of its budget, so they must not fill the log.
constexpr int kRepeatedRunsMax = 4;

bool is_run_of(const ImageRun& run, const ImageRan& ran) {
  return run.image().id() == ran.image().id() && run.reference() == ran.reference();
}

// The one whose `index_of` is the last before the task's record.
template <class IndexOf>
const ImageRun* last_run_before(const std::vector<const ImageRun*>& runs, const Task& task, IndexOf index_of) {
  const ImageRun* last = nullptr;
  for (const ImageRun* run : runs)
    if (index_of(*run) <= task.revision() && (last == nullptr || index_of(*run) > index_of(*last))) last = run;
  return last;
}

}  // namespace

bool covers(const ImageRun& run, std::uint64_t spec_version) {
  return run.first_version() <= spec_version && spec_version <= run.last_version();
}

bool is_news(const ServiceImages& known, const ImageRan& ran, bool has_just_started) {
  const auto says_it = [&](const ImageRun& run) { return is_run_of(run, ran) && covers(run, ran.spec_version()); };
  if (known.runs().empty()) return true;
  if (has_just_started) return !says_it(*known.runs().rbegin());
  const auto is_of_version = [&](const ImageRun& run) { return covers(run, ran.spec_version()); };
  return std::ranges::none_of(known.runs(), says_it) &&
         std::ranges::count_if(known.runs(), is_of_version) < kRepeatedRunsMax;
}

Event event_of(const std::string& service_id, ImageRan ran) {
  Event event = event_for(service_id);
  event.set_ignorable(true);
  *event.mutable_image_ran() = std::move(ran);
  return event;
}

void evolve(ServiceImages& state, const ImageRan& ran, std::uint64_t index) {
  auto& runs = *state.mutable_runs();
  const auto known = std::find_if(runs.begin(), runs.end(), [&](const ImageRun& run) { return is_run_of(run, ran); });
  ImageRun run;
  if (known == runs.end()) {
    *run.mutable_image() = ran.image();
    run.set_reference(ran.reference());
    run.set_first_version(ran.spec_version());
    run.set_first_index(index);
    run.set_index(index);
  } else {
    run = *known;
    if (known + 1 != runs.end()) run.set_index(index);
    if (run.image().digest().empty()) run.mutable_image()->set_digest(ran.image().digest());
    runs.erase(known);
  }
  run.set_first_version(std::min(run.first_version(), ran.spec_version()));
  run.set_last_version(std::max(run.last_version(), ran.spec_version()));
  run.set_task_id(ran.task_id());
  *runs.Add() = std::move(run);
  if (runs.size() > kRunsMax) runs.erase(runs.begin());
}

std::vector<const ImageRun*> runs_of(const ServiceImages& state, const Task& task) {
  std::vector<const ImageRun*> possible;
  for (const ImageRun& run : state.runs()) {
    if (run.task_id() == task.id()) return {&run};
    if (covers(run, task.spec_version())) possible.push_back(&run);
  }
  if (const ImageRun* run = last_run_before(possible, task, [](const ImageRun& each) { return each.index(); }))
    return {run};
  if (const ImageRun* run = last_run_before(possible, task, [](const ImageRun& each) { return each.first_index(); }))
    return {run};
  return possible;
}

}  // namespace skein::image_runs
