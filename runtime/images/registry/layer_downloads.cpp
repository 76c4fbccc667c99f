#include "runtime/images/registry/layer_downloads.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "runtime/attempts/caught.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/digest.h"
#include "runtime/images/progress.h"
#include "runtime/images/registry/archive_recovery.h"

namespace skein::images {

LayerDownloads::LayerDownloads(Content& content, const RegistryClient& registry, const Progress& progress,
                               const RegistryAccess& access)
    : content_{content},
      registry_{registry},
      owner_progress_{progress},
      progress_{[this](const nlohmann::json& line) {
        if (owner_progress_) reports_.push([this, line] { owner_progress_(line); });
      }},
      downloads_max_{static_cast<std::size_t>(std::max(1, access.downloads_max))},
      stop_{access.stop} {}

LayerDownloads::~LayerDownloads() {
  gate_.refuse();
  reports_.close();
  threads_.close();
}

void LayerDownloads::start(std::vector<WantedLayer> layers) {
  layers_ = std::move(layers);
  done_.resize(layers_.size());
  for (std::size_t i = downloads_max_; i < layers_.size(); ++i)
    tell_status(owner_progress_, "Waiting", short_id(layers_[i].blob.digest));
  const std::size_t count = std::min(downloads_max_, layers_.size());
  for (std::size_t i = 0; i < count; ++i) threads_.post([this] { work(); });
}

Result<void> LayerDownloads::wait(std::size_t at) {
  while (!done_[at]) {
    if (failure_) return *failure_;
    if (const auto report = reports_.pop()) (*report)();
  }
  return {};
}

void LayerDownloads::finish(std::size_t at, const Result<void>& outcome) {
  if (outcome)
    done_[at] = true;
  else if (!failure_)
    failure_ = outcome.refusal();
}

Result<void> LayerDownloads::resume() const {
  if (gate_.is_closed()) return Refusal{Errc::failed_precondition, "download stopped: another part of it failed"};
  return {};
}

Result<void> LayerDownloads::wait_to_retry(const std::string& id, std::chrono::milliseconds length) {
  if (const auto count = std::chrono::duration_cast<std::chrono::seconds>(length).count(); count > 0)
    tell_status(progress_, "Retrying in " + std::to_string(count) + (count == 1 ? " second" : " seconds"), id);
  const std::stop_callback interrupt{stop_, [this] { gate_.refuse(); }};
  gate_.wait_for(length);
  return resume();
}

void LayerDownloads::work() {
  RegistryClient registry{registry_};
  for (std::size_t at = next_++; at < layers_.size() && !gate_.is_closed(); at = next_++) {
    const Result<void> outcome = caught([&] { return fetch(registry, layers_[at]); });
    reports_.push([this, at, outcome] { finish(at, outcome); });
    if (!outcome) gate_.refuse();  // after the report, so that the owner gets the cause before its effects
  }
}

Result<void> LayerDownloads::fetch(RegistryClient& registry, const WantedLayer& layer) {
  {
    const ByteSource archive = piped([&](const ByteSink& sink) { return download(registry, layer.blob, sink); });
    const auto added = content_.layers().add(layer.parent, layer.name.diff_id, archive);
    if (!added && added.refusal().code == Errc::invalid)  // probably because the download is damaged: then it says so
      if (auto rest = drain(archive); !rest) return rest;
    if (!added) return added.refusal();
  }
  if (content_.layers().has_archive(layer.name.chain)) return {};
  return record_download(content_, registry, layer.blob, layer.name);
}

Result<void> LayerDownloads::download(RegistryClient& registry, const Descriptor& blob, const ByteSink& sink) {
  const std::string id = short_id(blob.digest);
  Meter meter{progress_, "Downloading", id, blob.size};
  std::uint64_t passed = 0;  // bytes that the unpacking side has: a download that begins again repeats them
  const auto take = [&](std::string_view bytes, std::uint64_t at) {
    const std::uint64_t end = at + bytes.size();
    if (end > passed && !sink(bytes.substr(passed - at))) return Result<void>{Refusal{Errc::fault, "not unpacked"}};
    passed = std::max(passed, end);
    meter.at(end);
    return resume();
  };
  const auto between_attempts = [&](std::chrono::milliseconds length) { return wait_to_retry(id, length); };
  if (auto r = registry.blob(blob, take, between_attempts); !r) return r;
  tell_status(progress_, "Verifying Checksum", id);
  tell_status(progress_, "Download complete", id);
  tell_bytes(progress_, "Extracting", id, blob.size, blob.size);  // most of it is done
  return {};
}

}  // namespace skein::images
