#include "runtime/images/store/image_removal.h"

#include <algorithm>
#include <set>
#include <vector>

#include "runtime/images/digest.h"
#include "runtime/images/reference.h"

namespace skein::images {
namespace {

std::string repository(const std::string& normal) {
  const auto reference = parse_reference(normal);
  return reference ? reference->name() : normal;
}

bool is_by_digest(const std::string& normal) { return normal.find('@') != std::string::npos; }

// image_delete.go, isSingleReference: one tag at most, and every digest is of the same repository.
bool is_single(const std::vector<std::string>& names) {
  if (names.size() <= 1) return true;
  const auto tags = std::count_if(names.begin(), names.end(), [](const auto& name) { return !is_by_digest(name); });
  std::set<std::string> repositories;
  for (const auto& name : names) repositories.insert(repository(name));
  return tags <= 1 && repositories.size() == 1;
}

Refusal conflict(const std::string& id, const std::string& what, const std::string& why) {
  return {Errc::conflict, "conflict: unable to delete " + short_id(id) + " (" + what + ") - " + why};
}

}  // namespace

RemovalPlan::RemovalPlan(const ImageIndex& index, References& references) : index_{index}, references_{references} {
  for (const auto& [name, id] : references.names) names_[id].push_back(name);
  for (const auto& [name, id] : references.digests) names_[id].push_back(name);
  for (const auto& [id, parent] : references.parents) ++children_[parent];
  for (const auto& [id, document] : index.documents)
    for (const std::string& chain : document->chains) ++layer_users_[chain];
}

std::vector<std::string> RemovalPlan::tags_of(const std::string& id) {
  std::vector<std::string> tags = names_[id];
  std::erase_if(tags, is_by_digest);
  return tags;
}

void RemovalPlan::untag(const std::string& id, const std::function<bool(const std::string& name)>& goes,
                        RemovedImage& removed) {
  for (const std::string& name : names_[id]) {
    if (!goes(name)) continue;
    references_.names.erase(name);
    references_.digests.erase(name);
    removed.untagged.push_back(familiar_reference(name));
  }
  std::erase_if(names_[id], goes);
}

// With the build steps below it that nothing else needs.
void RemovalPlan::delete_image(const Removal& removal, std::string id, RemovedImage& removed) {
  std::vector<std::string> layers;
  while (!id.empty()) {
    const std::string parent = references_.parent_of(id);
    references_.remove(id);
    removed.deleted.push_back(id);
    const std::vector<std::string>& chains = index_.documents.at(id)->chains;
    for (auto chain = chains.rbegin(); chain != chains.rend(); ++chain)
      if (--layer_users_[*chain] == 0) layers.push_back(*chain);
    const bool is_needed = parent.empty() || --children_[parent] > 0 || !names_[parent].empty();
    id = is_needed || (removal.in_use && !removal.in_use(parent).empty()) ? "" : parent;
  }
  removed.deleted.insert(removed.deleted.end(), layers.begin(), layers.end());
}

Result<RemovedImage> RemovalPlan::remove_by_id(const Removal& removal, const std::string& id) {
  const std::string container = removal.in_use ? removal.in_use(id) : "";
  if (!container.empty())
    return conflict(id, "cannot be forced", "image is being used by running container " + short_id(container));
  if (!is_single(names_[id]) && !removal.force) {
    return conflict(id, "must be forced", "image is referenced in multiple repositories");
  }
  if (children_[id] > 0) return conflict(id, "cannot be forced", "image has dependent child images");
  RemovedImage removed;
  untag(
      id, [](const std::string&) { return true; }, removed);
  delete_image(removal, id, removed);
  return removed;
}

Result<RemovedImage> RemovalPlan::remove_by_name(const Removal& removal, const std::string& id) {
  auto reference = parse_tagged_reference(removal.typed);
  if (!reference) return reference.refusal();
  if (!reference->digest.empty()) reference->tag.clear();
  const std::string container = removal.in_use ? removal.in_use(id) : "";
  if (!removal.force && !container.empty() && is_single(names_[id])) {
    return Refusal{Errc::conflict, "conflict: unable to remove repository reference \"" + removal.typed +
                                       "\" (must force) - container " + short_id(container) +
                                       " is using its referenced image " + short_id(id)};
  }
  RemovedImage removed;
  untag(
      id, [typed = reference->text()](const std::string& name) { return name == typed; }, removed);
  // Digests of a repository mean nothing to people once its last tag is gone.
  const auto is_of_repository = [&](const std::string& name) { return repository(name) == reference->name(); };
  if (reference->digest.empty() && std::ranges::none_of(tags_of(id), is_of_repository))
    untag(id, is_of_repository, removed);
  if (!names_[id].empty() || !container.empty() || children_[id] > 0) return removed;
  delete_image(removal, id, removed);
  return removed;
}

Result<RemovedImage> RemovalPlan::remove(const Removal& removal) {
  auto id = index_.resolve(removal.typed);
  if (!id) return id.refusal();
  if (!references_.images.contains(*id)) return no_such_image(removal.typed);
  return index_.is_id_prefix(removal.typed, *id) ? remove_by_id(removal, *id) : remove_by_name(removal, *id);
}

}  // namespace skein::images
