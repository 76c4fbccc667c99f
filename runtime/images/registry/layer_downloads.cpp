#include "runtime/images/registry/layer_downloads.h"

#include <algorithm>

#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/digest.h"
#include "runtime/images/progress.h"
#include "runtime/images/registry/archive_recovery.h"

namespace skein::images {
LayerDownloads::LayerDownloads(Content& content, RegistryClient& registry, const Progress& progress,
                               const RegistryAccess& access)
    : content_{content},
      registry_{registry},
      progress_{progress},
      silence_s_{access.silence_s},
      downloads_max_{static_cast<std::size_t>(std::max(1, access.downloads_max))} {}

LayerDownloads::~LayerDownloads() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  changed_.notify_all();
  for (auto& thread : threads_) thread.join();
}

void LayerDownloads::start(std::vector<WantedLayer> layers) {
  layers_ = std::move(layers);
  done_.resize(layers_.size());
  for (std::size_t i = downloads_max_; i < layers_.size(); ++i)
    tell_status(progress_, "Waiting", short_id(layers_[i].blob.digest));
  const std::size_t count = std::min(downloads_max_, layers_.size());
  for (std::size_t i = 0; i < count; ++i) threads_.emplace_back([this] { work(); });
}

Result<void> LayerDownloads::wait(std::size_t at) {
  std::unique_lock lock{mutex_};
  changed_.wait(lock, [&] { return failure_ || done_[at]; });
  return done_[at] ? Result<void>{} : *failure_;
}

std::optional<std::size_t> LayerDownloads::take_next() {
  const std::lock_guard lock{mutex_};
  if (failure_ || stopping_ || next_ == layers_.size()) return std::nullopt;
  return next_++;
}

void LayerDownloads::put(std::size_t at, const Result<void>& outcome) {
  const std::lock_guard lock{mutex_};
  if (outcome) {
    done_[at] = true;
  } else if (!failure_) {
    failure_ = outcome.refusal();
  }
  changed_.notify_all();
}

Result<void> LayerDownloads::go_on() {
  const std::lock_guard lock{mutex_};
  if (failure_ || stopping_) return Refusal{Errc::failed_precondition, "download stopped: another part of it failed"};
  return {};
}

Result<void> LayerDownloads::wait_to_retry(const std::string& id, std::chrono::milliseconds length) {
  if (const auto count = std::chrono::duration_cast<std::chrono::seconds>(length).count(); count > 0)
    tell_status(progress_, "Retrying in " + std::to_string(count) + (count == 1 ? " second" : " seconds"), id);
  {
    std::unique_lock lock{mutex_};
    changed_.wait_for(lock, length, [this] { return failure_.has_value() || stopping_; });
  }
  return go_on();
}

void LayerDownloads::work() {
  HttpFetch http{silence_s_};  // one connection a thread
  while (const auto at = take_next()) put(*at, fetch(http, layers_[*at]));
}

Result<void> LayerDownloads::fetch(HttpFetch& http, const WantedLayer& layer) {
  const ByteSource archive = piped([&](const ByteSink& sink) { return download(http, layer.blob, sink); });
  const auto added = content_.layers().add(layer.parent, layer.name.diff_id, archive);
  if (!added && added.refusal().code == Errc::invalid)  // probably because the download is damaged: then it says so
    if (auto rest = drain(archive); !rest) return rest;
  if (!added) return added.refusal();
  if (content_.layers().has_archive(layer.name.chain)) return {};
  return record_download(content_, registry_, http, layer.blob, layer.name);
}

Result<void> LayerDownloads::download(HttpFetch& http, const Descriptor& blob, const ByteSink& sink) {
  const std::string id = short_id(blob.digest);
  Meter meter{progress_, "Downloading", id, blob.size};
  std::uint64_t passed = 0;  // bytes that the unpacking side has: a download that begins again repeats them
  const auto take = [&](std::string_view bytes, std::uint64_t at) {
    const std::uint64_t end = at + bytes.size();
    if (end > passed && !sink(bytes.substr(passed - at))) return Result<void>{Refusal{Errc::fault, "not unpacked"}};
    passed = std::max(passed, end);
    meter.at(end);
    return go_on();
  };
  const auto between_attempts = [&](std::chrono::milliseconds length) { return wait_to_retry(id, length); };
  if (auto r = registry_.blob(http, blob, take, between_attempts); !r) return r;
  tell_status(progress_, "Verifying Checksum", id);
  tell_status(progress_, "Download complete", id);
  tell_bytes(progress_, "Extracting", id, blob.size, blob.size);  // most of it is done
  return {};
}

}  // namespace skein::images
