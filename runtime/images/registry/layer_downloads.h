// LayerDownloads: the layers of one pull, at most `downloads_max` at a time, each unpacked while it arrives.
//
// Is: a few threads that add layers to the store. Is not: adding the image. Invariants: after the destructor no thread
// runs; the first failure stops the others at their next bytes. A layer is stored only after its download has been
// verified. Progress is told by one thread at a time (moby xfer/download.go's lines). Threads: start, wait and
// destruction by one owner.
#pragma once
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/image_store.h"
#include "runtime/images/registry/registry_client.h"
#include "runtime/images/store/content.h"

namespace skein::images {

struct WantedLayer {
  Descriptor blob;
  std::string parent;  // chain id; empty: none
  LayerName name;
};

class LayerDownloads {
 public:
  LayerDownloads(Content& content, RegistryClient& registry, const Progress& progress, const RegistryAccess& access);
  ~LayerDownloads();
  LayerDownloads(const LayerDownloads&) = delete;
  LayerDownloads& operator=(const LayerDownloads&) = delete;

  void start(std::vector<WantedLayer> layers);
  Result<void> wait(std::size_t at);  // until this layer is in the store

 private:
  void work();
  Result<void> fetch(HttpFetch& http, const WantedLayer& layer);
  Result<void> download(HttpFetch& http, const Descriptor& blob, const ByteSink& sink);
  std::optional<std::size_t> take_next();
  void put(std::size_t at, const Result<void>& outcome);
  Result<void> go_on();                                                                 // refuses once something failed
  Result<void> wait_to_retry(const std::string& id, std::chrono::milliseconds length);  // or until something fails

  Content& content_;
  RegistryClient& registry_;
  const Progress& progress_;
  const std::uint32_t silence_s_;
  const std::size_t downloads_max_;
  std::vector<WantedLayer> layers_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable changed_;
  std::vector<bool> done_;
  std::optional<Refusal> failure_;
  std::size_t next_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace skein::images
