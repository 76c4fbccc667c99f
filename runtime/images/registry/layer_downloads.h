// LayerDownloads: the layers of one pull, at most `downloads_max` at a time, each unpacked while it arrives.
//
// Is: a few threads that add layers to the store. Is not: adding the image. Invariants: after the destructor no thread
// runs; the first failure stops the others at their next bytes. A layer is stored only after its download has been
// verified. Threads: start, wait and destruction by one owner, on whose thread `progress` gets the lines of moby's
// xfer/download.go.
#pragma once
#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/image_store.h"
#include "runtime/images/registry/registry_client.h"
#include "runtime/images/store/content.h"
#include "runtime/system/gate.h"
#include "runtime/system/queue.h"
#include "runtime/system/work_pool.h"

namespace skein::images {

struct WantedLayer {
  Descriptor blob;
  std::string parent;  // chain id; empty: none
  LayerName name;
};

class LayerDownloads {
 public:
  LayerDownloads(Content& content, const RegistryClient& registry, const Progress& progress,
                 const RegistryAccess& access);
  ~LayerDownloads();
  LayerDownloads(const LayerDownloads&) = delete;
  LayerDownloads& operator=(const LayerDownloads&) = delete;

  void start(std::vector<WantedLayer> layers);
  Result<void> wait(std::size_t at);  // until this layer is in the store

 private:
  static constexpr std::size_t kReportsMax = 256;

  // These run on threads_.
  void work();
  Result<void> fetch(RegistryClient& registry, const WantedLayer& layer);
  Result<void> download(RegistryClient& registry, const Descriptor& blob, const ByteSink& sink);
  Result<void> resume() const;                                                          // refuses once something failed
  Result<void> wait_to_retry(const std::string& id, std::chrono::milliseconds length);  // or until something fails

  void finish(std::size_t at, const Result<void>& outcome);

  Content& content_;
  const RegistryClient& registry_;
  const Progress& owner_progress_;
  const Progress progress_;  // passes lines to the owner
  const std::size_t downloads_max_;
  const std::stop_token stop_;
  std::vector<WantedLayer> layers_;
  std::atomic<std::size_t> next_{0};
  Queue<std::function<void()>> reports_{kReportsMax};  // wait() runs them
  std::vector<bool> done_;                             // the owner's, as is the next
  std::optional<Refusal> failure_;
  Gate gate_;  // closed by a failure and by the destructor
  WorkPool threads_{downloads_max_};
};

}  // namespace skein::images
