#include "runtime/api/cluster_volumes.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/system/queue.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kVolumeStatusWait{1};

std::optional<Outcome> ask_leader_about_volumes(Gateway& gateway) {
  if (gateway.leader_id().empty()) return std::nullopt;
  Command command;
  command.mutable_read_volume_status();
  const auto answers = std::make_shared<Queue<Outcome>>(1);
  gateway.submit_then(std::move(command), Caller{"skein", ""},
                      [answers](const Outcome& outcome) { answers->try_push(outcome); });
  return answers->pop(std::chrono::steady_clock::now() + kVolumeStatusWait);
}

}  // namespace

ClusterVolumePtr find_cluster_volume(const View& view, const std::string& typed) {
  const Result<Object> found = view.find(Aggregate::volume, typed);
  if (!found || (found->name() != typed && found->id() != typed)) return nullptr;
  return found->as<ClusterVolume>();
}

VolumeSurvey survey_volumes(Gateway& gateway, WallTime now) {
  VolumeSurvey survey;
  survey.now = now;
  gateway.read([&](const View& view) {
    survey.cluster = view.cluster();
    for (const Object& object : view.objects(Aggregate::volume)) survey.volumes.push_back(object.as<ClusterVolume>());
  });
  if (survey.volumes.empty()) return survey;
  std::ranges::sort(survey.volumes, [](const ClusterVolumePtr& a, const ClusterVolumePtr& b) {
    return a->spec().name() < b->spec().name();
  });
  const std::optional<Outcome> outcome = ask_leader_about_volumes(gateway);
  if (!outcome || outcome->code() != 0) return survey;
  survey.has_status = true;
  survey.status = outcome->volume_status();
  if (survey.status.now_ns() != 0) survey.now = WallTime{survey.status.now_ns()};
  return survey;
}

}  // namespace skein
