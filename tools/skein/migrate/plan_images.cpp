#include <algorithm>

#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/plan_parts.h"

namespace skein::cli {
namespace {

// "<none>:<none>" and "<none>@<none>" stand for a missing name.
Json names_in(const Json& image, const char* key) {
  Json out = Json::array();
  for (const Json& each : part(image, key))
    if (!each.get<std::string>().starts_with("<none>")) out.push_back(each);
  return out;
}

// Compares the digests of the configurations, or, if an engine uses those of manifests as ids, these.
bool is_same(const Json& a, const Json& b) {
  const Json& digests = part(b, "RepoDigests");
  return text_part(a, "Id") == text_part(b, "Id") ||
         std::ranges::any_of(names_in(a, "RepoDigests"),
                             [&](const Json& each) { return lists_text(digests, each.get<std::string>()); });
}

const Json* with_tag(const std::vector<Json>& images, const std::string& tag) {
  const auto found =
      std::ranges::find_if(images, [&](const Json& image) { return lists_text(part(image, "RepoTags"), tag); });
  return found == images.end() ? nullptr : &*found;
}

class ImagePlan {
 public:
  ImagePlan(const Json& image, const std::vector<Json>& here) : image_{image}, here_{here} {}

  MigrationStep run() {
    const auto same = std::ranges::find_if(here_, [&](const Json& each) { return is_same(image_, each); });
    const bool is_here = same != here_.end();
    const Json known = is_here ? part(*same, "RepoDigests") : Json();
    step_.body = Json{{"Id", text_part(image_, "Id")},
                      {"Here", is_here ? text_part(*same, "Id") : ""},
                      {"Tags", Json::array()},
                      {"Digests", Json::array()}};
    const Json tags = names_in(image_, "RepoTags"), digests = names_in(image_, "RepoDigests");
    for (const Json& tag : tags) add_tag(tag.get<std::string>());
    for (const Json& digest : digests)
      if (!lists_text(known, digest.get<std::string>())) step_.body["Digests"].push_back(digest);
    name_it(tags, digests);
    const bool lacks_names = !step_.body["Tags"].empty() || !step_.body["Digests"].empty();
    if (is_here && !lacks_names) step_.state = MigrationStep::State::there;
    step_.bytes = number_part(image_, "Size");
    return std::move(step_);
  }

 private:
  // If both engines have an image with this name, the newer one gets it. An older one comes only for its containers.
  void add_tag(const std::string& tag) {
    const Json* other = with_tag(here_, tag);
    if (other != nullptr && is_same(image_, *other)) return;
    const bool is_older = other != nullptr && number_part(*other, "Created") > number_part(image_, "Created");
    if (other != nullptr) step_.note = is_older ? "there is a newer " + tag + " here" : "replaces an older " + tag;
    if (is_older)
      step_.newer_here.push_back(tag);
    else
      step_.body["Tags"].push_back(tag);
  }

  void name_it(const Json& tags, const Json& digests) {
    const std::string id = text_part(image_, "Id");
    step_.other_names = {id};
    for (const Json* names : {&tags, &digests})
      for (const Json& each : *names) step_.other_names.push_back(each.get<std::string>());
    step_.name = step_.other_names.size() > 1 ? step_.other_names[1] : id;
    step_.if_needed = text_part(step_.body, "Here").empty() && step_.body["Tags"].empty();
  }

  const Json& image_;
  const std::vector<Json>& here_;
  MigrationStep step_{.kind = ObjectKind::image};
};

}  // namespace

void plan_images(const BothEngines& engines, MigrationSteps& into) {
  for (const Json& image : engines.from.images) into.push_back(ImagePlan{image, engines.to.images}.run());
}

}  // namespace skein::cli
