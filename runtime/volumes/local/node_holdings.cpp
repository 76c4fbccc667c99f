#include "runtime/volumes/local/node_holdings.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <filesystem>
#include <optional>
#include <utility>

#include "events/domain/old_copies.h"
#include "runtime/containers/files/known_volumes.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

// Renaming a volume and mounting it change the time of its folder.
std::optional<OldVolumeCopy> as_old_copy(const Volume& volume) {
  struct stat folder = {};
  if (!old_copies::origin_of(volume.name) || !volume.options.empty() ||
      ::stat(std::filesystem::path{volume.mountpoint}.parent_path().c_str(), &folder) != 0)
    return std::nullopt;
  OldVolumeCopy copy;
  copy.set_name(volume.name);
  copy.set_used_at_ns(folder.st_ctim.tv_sec * 1'000'000'000 + folder.st_ctim.tv_nsec);
  return copy;
}

}  // namespace

NodeHoldings::NodeHoldings(Volumes& volumes, const std::string& node_id) : volumes_{volumes} {
  volumes_.known().set_node(node_id);
  volumes_.on_name_change([this](const std::string& name) {
    if (old_copies::origin_of(name)) report_soon();
  });
}

void NodeHoldings::stop() {
  if (gate_.is_closed()) return;  // the volumes may have the next listener already
  gate_.close();
  volumes_.on_name_change({});
  on_change_.set({});
  news_.close();
  removals_.close();
}

void NodeHoldings::set_places(VolumePlaces places) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return;
  news_.post([this, places = std::move(places)] {
    for (const std::string& name : places.expired()) removals_.post([this, name] { expire(name); });
    if (!places.expired().empty()) return;
    volumes_.known().apply(places);
    news_.post([this] { volumes_.known().save(); });  // once for all changes that are queued
  });
}

void NodeHoldings::watch(std::function<void(VolumeHoldings)> on_change) {
  on_change_.set(std::move(on_change));
  report_soon();
}

void NodeHoldings::report_soon() {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return;
  news_.post([this] {
    VolumeHoldings holdings = volumes_.known().holdings();
    for (const Volume& volume : volumes_.list())
      if (std::optional<OldVolumeCopy> copy = as_old_copy(volume)) *holdings.add_old_copies() = *std::move(copy);
    on_change_(std::move(holdings));
  });
}

// It may have been mounted since it was reported.
void NodeHoldings::expire(const std::string& name) const {
  const Result<Volume> volume = volumes_.find(name);
  const std::optional<OldVolumeCopy> copy = volume ? as_old_copy(*volume) : std::nullopt;
  if (gate_.is_closed() || !copy || copy->used_at_ns() + old_copies::kKeep_ns > system_time().ns) return;
  if (volumes_.prune(name)) spdlog::info("volumes: an old copy has expired volume={:?}", name);
}

}  // namespace skein
