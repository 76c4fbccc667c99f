#include "runtime/api/cluster_volumes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/query/leader_status.h"

namespace skein {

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
    survey.backup = view.storage()->backup();
    for (const Object& object : view.objects(Aggregate::volume)) survey.volumes.push_back(object.as<ClusterVolume>());
  });
  if (survey.volumes.empty()) return survey;
  std::ranges::sort(survey.volumes, [](const ClusterVolumePtr& a, const ClusterVolumePtr& b) {
    return a->spec().name() < b->spec().name();
  });
  Result<VolumeStatusList> status = query_volume_status(gateway, std::chrono::seconds{1});
  if (!status) return survey;
  survey.has_status = true;
  survey.status = *std::move(status);
  if (survey.status.now_ns() != 0) survey.now = WallTime{survey.status.now_ns()};
  return survey;
}

}  // namespace skein
