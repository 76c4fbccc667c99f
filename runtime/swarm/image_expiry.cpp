#include "runtime/swarm/image_expiry.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "events/domain/image_pins.h"
#include "events/domain/settings.h"
#include "runtime/containers/image_removal_locks.h"
#include "runtime/images/reference.h"
#include "runtime/query/recent_images.h"

namespace skein {
namespace {

constexpr std::size_t kExpiredAtOnceMax = 500;

// Equal for all spellings of an id, a name or a digest.
std::string image_key(const std::string& reference) {
  const Result<images::Reference> parsed = images::parse_tagged_reference(reference);
  if (image_pins::is_image_id(reference) || image_pins::is_short_image_id(reference) || !parsed)
    return image_pins::short_image_id(reference);
  return parsed->digest.empty() ? parsed->text() : parsed->name() + "@" + parsed->digest;
}

ImageReferences references_of(const Image& image) {
  ImageReferences all{image.id};
  all.append_range(image.tags);
  all.append_range(image.digests);
  return all;
}

}  // namespace

// The previous spec is what a rollback starts.
Result<ImageReferences> unneeded_images(Gateway& gateway, ImageReferences asked) {
  if (Result<void> fresh = gateway.barrier(); !fresh) return fresh.refusal();
  ClusterPtr cluster;
  std::vector<ServicePtr> services;
  gateway.read([&](const View& view) {
    cluster = view.cluster();
    services = view.services();
  });
  const std::int64_t keep_ns = cluster ? settings::duration_ns(cluster->spec(), settings::kImagesKeep) : 0;
  const std::optional<WallTime> now = gateway.cluster_time();
  if (keep_ns == 0 || !now) return ImageReferences{};
  Result<std::set<std::string>> needed = images_used_since(gateway, WallTime{now->ns - keep_ns});
  if (!needed) return needed.refusal();
  for (const Tag& tag : cluster->tags()) needed->insert(tag.images().begin(), tag.images().end());
  for (const ServicePtr& service : services)
    for (const TaskSpec* spec : {&service->spec().task(), &service->previous_spec().task()})
      needed->insert(image_key(image_pins::pin_or_name(*spec)));
  std::erase_if(asked, [&needed](const std::string& reference) { return needed->contains(image_key(reference)); });
  return asked;
}

void ImageExpiry::follow(const ImageRetention& retention) {
  PruneRules rules{retention.keep_ns(), {}};
  for (const TaggedImage& tagged : retention.tagged()) rules.tagged.emplace(tagged.image(), tagged.tag());
  owner_.post([this, rules = std::move(rules)] {
    parts_.images.set_retention(rules);
    if (std::exchange(keep_ns_, rules.keep_ns) != rules.keep_ns) sweep_later();
  });
}

void ImageExpiry::sweep_later() {
  ++timer_;
  if (keep_ns_ <= 0 || parts_.claims == nullptr) return;
  const std::chrono::nanoseconds pause{std::clamp(keep_ns_ / 4, kSecondNs, 3600 * kSecondNs)};
  owner_.post_after(pause, [this, timer = timer_] {
    if (timer != timer_) return;
    sweep_later();
    sweep();
  });
}

void ImageExpiry::sweep() {
  std::set<std::string> in_use;
  for (const ContainerRecord& container : parts_.executor.directory().list()) in_use.insert(container.image_id);
  std::vector<Image> expired = parts_.images.expired(in_use, parts_.clock.now());
  if (expired.empty()) return;
  expired.resize(std::min(expired.size(), kExpiredAtOnceMax));
  ImageReferences asked;
  for (const Image& image : expired) asked.append_range(references_of(image));
  const Result<ImageReferences> answer = ask_(asked);
  if (!answer) return spdlog::debug("images: none expires, no manager has answered error={:?}", answer.refusal().text);
  const std::set<std::string> unneeded{answer->begin(), answer->end()};
  std::set<std::string> chosen;
  for (const Image& image : expired)
    if (std::ranges::all_of(references_of(image), [&](const std::string& each) { return unneeded.contains(each); }))
      chosen.insert(image.id);
    else
      parts_.images.note_use(image.id);
  std::erase_if(expired, [&chosen](const Image& image) { return !chosen.contains(image.id); });
  if (expired.empty()) return;
  ImageRemovalLocks locks{*parts_.claims, parts_.executor.directory()};
  const auto results = parts_.images.remove_listed(expired, [&](const std::string& id) {
    return chosen.contains(id) ? locks.lock_unused(id) : id;  // one that it was built on has its own turn
  });
  for (std::size_t at = 0; at < results.size(); ++at)
    if (results[at]) spdlog::info("images: removed, unused for images.keep image={}", expired[at].id);
}

}  // namespace skein
