// Which images of a LocalImageStore have been unused for long.
#include <algorithm>

#include "runtime/images/digest.h"
#include "runtime/images/store/local_image_store.h"

namespace skein::images {

void LocalImageStore::note_use(const std::string& id) { kept_.forget_idle(id); }

// `stack deploy --build` tags each image with its short id. No user has chosen that name.
std::vector<Image> LocalImageStore::expired(const std::set<std::string>& in_use, WallTime now) {
  const std::int64_t keep_ns = kept_.keep_ns();
  if (keep_ns <= 0) return {};
  const auto index = content_->index();
  const References& references = index->references;
  const std::map<std::string, KeptImage> for_reverts = kept(now);
  std::map<std::string, Names> names = names_by_image(references);
  std::vector<Image> found;
  LayerSizes sizes;
  for (const auto& [id, document] : index->documents) {
    const auto is_chosen = [&](const std::string& name) {
      return references.is_own(name) && !name.ends_with(":" + short_id(id));
    };
    if (in_use.contains(id) || std::ranges::any_of(names[id].tags, is_chosen)) {
      kept_.forget_idle(id);
      continue;
    }
    WallTime since = kept_.idle_since(id, now);
    for (const std::string& name : names[id].tags) since = std::max(since, references.named_at(name));
    if (now.ns - since.ns >= keep_ns && !for_reverts.contains(id) && !names[id].is_base)
      found.push_back(view(*index, *document, names[id], sizes));
  }
  return found;
}

}  // namespace skein::images
