// Image runs: which images the tasks of one service have run. Beside the state: ImageRan is ignorable and no digest
// covers the result, so it needs no log level.
//
//   (leader)   ImageRan   before the record that shows the task running, unless the newest run says the same
//
// A service has one run for each image and name, however many tasks and versions of its spec have used it. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::image_runs {

inline constexpr int kRunsMax = 32;  // of a service; the oldest is dropped

bool covers(const ImageRun& run, std::uint64_t spec_version);
// `has_just_started`: false for a report that a node repeats, which says nothing about the order of the runs.
bool is_news(const ServiceImages& known, const ImageRan& ran, bool has_just_started);
Event event_of(const std::string& service_id, ImageRan ran);
void evolve(ServiceImages& state, const ImageRan& ran, std::uint64_t index);

// The run of a running task. Several if it was started before any was logged; none if its node reports no images.
std::vector<const ImageRun*> runs_of(const ServiceImages& state, const Task& task);

}  // namespace skein::image_runs
