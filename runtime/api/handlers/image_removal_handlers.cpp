// Removing and pruning images.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "events/domain/image_pins.h"
#include "events/domain/settings.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/image_filter_values.h"
#include "runtime/api/handlers/label_list.h"
#include "runtime/api/handlers/prune_failure.h"
#include "runtime/containers/image_removal_locks.h"
#include "runtime/query/recent_images.h"

namespace skein {
namespace {

Result<RemovedImage> remove_unused(const ApiContext& context, const std::string& reference, bool force) {
  ImageRemovalLocks locks{context.claims, context.containers};
  return context.images.remove(reference, force, [&](const std::string& id) { return locks.lock_unused(id); });
}

// Of the image `id`; what was deleted beside it are its layers.
void put_removed(Json& out, const ApiContext& context, const std::string& id, const RemovedImage& removed) {
  for (const std::string& name : removed.untagged) {
    out.push_back(Json{{"Untagged", name}});
    context.tell_image(id, id, "untag");
  }
  for (const std::string& each : removed.deleted) {
    out.push_back(Json{{"Deleted", each}});
    if (each == id) context.tell_image(id, id, "delete");
  }
}

Result<Response> remove_image(const ApiContext& context, const Request& request) {
  const auto image = context.images.find(request.capture("name"));
  const auto removed = remove_unused(context, request.capture("name"), request.target.query.flag("force"));
  if (!removed) return removed.refusal();
  Json out = Json::array();
  put_removed(out, context, image ? image->id : std::string{}, *removed);
  return json_response(out);
}

// Names of an image in use that nobody needs: a container keeps the one that it was created with, or else the last.
std::vector<std::string> spare_names(const ApiContext& context, const Image& image) {
  std::set<std::string> needed;
  for (const ContainerRecord& container : context.containers.list())
    if (container.image_id == image.id) needed.insert(shown_reference(container.image));
  std::vector<std::string> spare;
  for (const std::string& tag : image.tags)
    if (!needed.contains(tag)) spare.push_back(tag);
  if (spare.size() == image.tags.size() && !spare.empty()) spare.pop_back();
  return spare;
}

void prune_names(const ApiContext& context, const Request& request, const Image& image, Json& deleted) {
  for (const std::string& name : spare_names(context, image))
    if (const auto removed = remove_unused(context, name, false)) {
      put_removed(deleted, context, image.id, *removed);
      permit_of(request).note_pruned({"image", image.id, name, {}});
    } else {
      log_prune_failure("image", name, removed.refusal());
    }
}

using KeptReasons = std::map<std::string, std::string>;  // by the first 12 hex digits of an image's id

// A manager may have the only copy of an image. A service without tasks, such as a cron job, needs it later.
void keep_images_of_services(const ApiContext& context, Gateway& gateway, KeptReasons& reasons) {
  std::map<std::string, std::string> services;  // by image
  for (const ServicePtr& service : read(gateway, [](const View& view) { return view.services(); }))
    services.try_emplace(image_pins::pin_or_name(service->spec().task()), service->spec().name());
  for (const auto& [reference, service] : services)
    if (const Result<Image> image = context.images.find(reference))
      reasons.try_emplace(image_pins::short_image_id(image->id), "service " + service + " has it in its spec");
}

// The images that a revert or a service may need. What a former swarm asked for does not count.
Result<KeptReasons> images_to_keep(const ApiContext& context) {
  KeptReasons reasons;
  if (context.node.state().kind == LocalState::Kind::inactive) return reasons;
  for (const auto& [id, why] : context.images.kept(context.clock.now()))
    reasons[image_pins::short_image_id(id)] =
        why.tag.empty() ? "service " + why.service + " ran it; until " + rfc3339(why.until) + " (images.keep)"
                        : "tag " + why.tag + " needs it";
  const std::shared_ptr<Gateway> gateway = context.gateway();
  const ClusterPtr cluster = gateway ? read(*gateway, [](const View& view) { return view.cluster(); }) : nullptr;
  const std::int64_t keep_ns = cluster ? settings::duration_ns(cluster->spec(), settings::kImagesKeep) : 0;
  if (keep_ns == 0) return reasons;
  const WallTime now = gateway->cluster_time().value_or(context.clock.now());
  const auto used = images_used_since(*gateway, WallTime{now.ns - keep_ns});
  if (!used)
    return Refusal{used.refusal().code, "cannot tell which images to keep (images.keep): " + used.refusal().text +
                                            "; \"docker rmi\" removes single images"};
  const std::string period{settings::value_of(cluster->spec(), settings::kImagesKeep)};
  keep_images_of_services(context, *gateway, reasons);
  for (const std::string& id : *used)
    reasons.try_emplace(id, "a service has used it in the last " + period + " (images.keep)");
  return reasons;
}

// Docker's client prints only what was removed, so the daemon's log has these too.
Json kept_image_json(const Image& image, const std::string& reason) {
  spdlog::info("images: prune keeps an image image={} reason={:?}", image.id, reason);
  return Json{{"Id", image.id}, {"RepoTags", image.tags}, {"Size", image.size_bytes}, {"Reason", reason}};
}

// An image cannot be removed before those that were built on it, and their times of creation may be equal.
std::vector<Image> children_first(std::vector<Image> images) {
  std::map<std::string, std::string> parents;
  for (const Image& image : images) parents[image.id] = image.parent;
  std::map<std::string, std::size_t> depths;
  for (const auto& [id, parent] : parents)
    for (auto at = parents.find(parent); at != parents.end() && depths[id] < parents.size(); ++depths[id])
      at = parents.find(at->second);
  std::ranges::stable_sort(images, std::greater{}, [&depths](const Image& image) { return depths[image.id]; });
  return images;
}

std::vector<Result<RemovedImage>> remove_batch(const ApiContext& context, std::span<const Image> images,
                                               const KeptReasons& needed) {
  ImageRemovalLocks locks{context.claims, context.containers};
  return context.images.remove_listed(images, [&](const std::string& id) {  // also those that they were built on
    return needed.contains(image_pins::short_image_id(id)) ? id : locks.lock_unused(id);
  });
}

// Returns the freed bytes; or a fault, if the prune has removed nothing.
// Each batch rewrites the list of all images, so their number is limited. Pulls and other removals run between them.
Result<std::uint64_t> prune_unused(const ApiContext& context, const Request& request, std::span<const Image> images,
                                   const KeptReasons& needed, Json& deleted) {
  constexpr std::size_t kBatchesMax = 16;
  const std::size_t batch = (images.size() + kBatchesMax - 1) / kBatchesMax;
  std::uint64_t freed = 0;
  std::optional<Refusal> fault;
  for (std::size_t n = 0; n < images.size();) {
    for (const auto& removed : remove_batch(context, images.subspan(n, std::min(batch, images.size() - n)), needed)) {
      const Image& image = images[n++];
      if (!removed) {
        log_prune_failure("image", image.id, removed.refusal());
        if (removed.refusal().code == Errc::fault) fault = removed.refusal();
        continue;
      }
      put_removed(deleted, context, image.id, *removed);
      permit_of(request).note_pruned(object_of(image));
      freed += removed->freed_bytes;
    }
  }
  if (fault && deleted.empty()) return *fault;
  return freed;
}

// Images without a name, or with dangling=false all that no container has, and further names of the others.
Result<Response> prune_images(const ApiContext& context, const Request& request) {
  auto filters = Filters::parse(request.target.query.get("filters"), {"dangling", "label", "label!", "until"});
  if (!filters) return filters.refusal();
  const auto dangling = filters->flag("dangling", true);
  if (!dangling) return dangling.refusal();
  const auto until = pruned_until(*filters, context.clock.now());
  if (!until) return until.refusal();
  Json deleted = Json::array();
  Json spared = Json::array();
  std::vector<Image> unused;
  // In this order: an image is noted as used before its last container is gone.
  std::set<std::string> used;
  for (const ContainerRecord& container : context.containers.list()) used.insert(container.image_id);
  const Result<KeptReasons> needed = images_to_keep(context);
  if (!needed) return needed.refusal();
  for (const Image& image : children_first(context.images.list())) {
    const bool kept = image.intermediate || (*dangling && !image.tags.empty()) || created_ns(image) >= until->ns;
    if (kept || !filters->labels("label", label_list(image.config.labels))) continue;
    const bool is_used = used.contains(image.id);
    if (is_used && spare_names(context, image).empty()) continue;
    if (!permit_of(request).ask_to_prune("image rm", object_of(image))) continue;
    if (is_used) {
      prune_names(context, request, image, deleted);
      continue;
    }
    if (const auto why = needed->find(image_pins::short_image_id(image.id)); why != needed->end()) {
      spared.push_back(kept_image_json(image, why->second));
      continue;
    }
    unused.push_back(image);
  }
  const Result<std::uint64_t> freed = prune_unused(context, request, unused, *needed, deleted);
  if (!freed) return freed.refusal();
  Json out{{"ImagesDeleted", std::move(deleted)}, {"SpaceReclaimed", *freed}};
  if (!spared.empty()) out["ImagesKept"] = std::move(spared);
  return json_response(out);
}

}  // namespace

ApiHandlers image_removal_handlers() {
  return {
      {{"POST", "/images/prune", "image prune", Effect::act}, prune_images},
      {{"DELETE", "/images/{name...}", "image rm", Effect::act, kImageName}, remove_image},
  };
}

}  // namespace skein
