#include "runtime/api/json/image_json.h"

#include <fnmatch.h>

#include <algorithm>

#include "events/base/clock.h"
#include "events/domain/image_pins.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/image_filter_values.h"
#include "runtime/api/handlers/label_list.h"
#include "runtime/api/handlers/layer_shares.h"
#include "runtime/api/image_resolution.h"
#include "runtime/api/query_time.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

// A pattern over "name:tag", "name@digest" or "name" (Go's path.Match, as far as shells agree with it).
bool matches_any(const std::vector<std::string>& patterns, const std::string& reference) {
  const std::string name = reference.substr(0, reference.find_first_of(":@", reference.rfind('/') + 1));
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), reference.c_str(), FNM_PATHNAME) == 0 ||
           ::fnmatch(pattern.c_str(), name.c_str(), FNM_PATHNAME) == 0;
  });
}

struct ImageQuestion {
  Filters filters;
  std::int64_t before_ns = INT64_MAX, since_ns = INT64_MIN;
  bool dangling = false;
};

Result<ImageQuestion> read_image_question(const ApiContext& context, const Request& request) {
  auto filters = Filters::parse(request.target.query.get("filters"),
                                {"reference", "label", "dangling", "before", "since", "until"});
  if (!filters) return filters.refusal();
  auto dangling = filters->flag("dangling", false);
  if (!dangling) return dangling.refusal();
  ImageQuestion question{std::move(*filters)};
  question.dangling = *dangling;
  const auto until = pruned_until(question.filters, context.clock.now());
  if (!until) return until.refusal();
  question.before_ns = until->ns;
  for (const std::string& name : question.filters.values("before")) {
    auto image = context.images.find(name);
    if (!image) return image.refusal();
    question.before_ns = std::min(question.before_ns, created_ns(*image));
  }
  for (const std::string& name : question.filters.values("since")) {
    auto image = context.images.find(name);
    if (!image) return image.refusal();
    question.since_ns = std::max(question.since_ns, created_ns(*image));
  }
  return question;
}

bool wanted(const ImageQuestion& question, const Image& image) {
  const bool named = !question.filters.has("reference") || !image.tags.empty() || !image.digests.empty();
  const bool is_dangling = image.tags.empty() && !image.intermediate;
  const bool dangles = !question.filters.has("dangling") || is_dangling == question.dangling;
  return named && dangles && question.filters.labels("label", label_list(image.config.labels)) &&
         created_ns(image) < question.before_ns && created_ns(image) > question.since_ns;
}

// Each image is shown by those of its names alone that were asked for.
void keep_names(const std::vector<std::string>& patterns, std::vector<Image>& images) {
  const auto is_other = [&](const std::string& reference) { return !matches_any(patterns, reference); };
  for (Image& image : images) {
    std::erase_if(image.tags, is_other);
    std::erase_if(image.digests, is_other);
  }
}

Result<Response> list_images(const ApiContext& context, const Request& request) {
  auto question = read_image_question(context, request);
  if (!question) return question.refusal();
  std::vector<Image> images = context.images.list();
  const LayerShares shares{images};
  if (question->filters.has("reference")) keep_names(question->filters.values("reference"), images);
  std::sort(images.begin(), images.end(), [](const Image& a, const Image& b) { return a.created_s > b.created_s; });
  Json out = Json::array();
  const bool all = request.target.query.flag("all"), sizes = request.target.query.flag("shared-size");
  for (const Image& image : images) {
    if ((!all && image.intermediate) || !wanted(*question, image)) continue;
    out.push_back(image_summary(image));
    if (sizes) out.back()["SharedSize"] = shares.shared_bytes(image);
  }
  return json_response(out);
}

Result<Response> inspect_image(const ApiContext& context, const Request& request) {
  auto image = context.images.find(request.capture("name"));
  if (!image) return image.refusal();
  Json out = image_to_json(*image);
  out["Container"] = "";  // Docker leaves them out from 1.45 on, and docker-compose 1 ends with a fault then
  out["ContainerConfig"] = out["Config"];
  return json_response(out);
}

Result<Response> history(const ApiContext& context, const Request& request) {
  auto lines = context.images.history(request.capture("name"));
  if (!lines) return lines.refusal();
  return plain_response(200, lines->dump() + "\n");
}

Result<Response> tag(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  auto tagged = context.images.tag(request.capture("name"), query.get("repo"), query.get("tag"));
  if (!tagged) return tagged.refusal();
  const std::string name = query.get("repo") + (query.get("tag").empty() ? "" : ":" + query.get("tag"));
  if (const auto image = context.images.find(request.capture("name")))
    context.tell_image(image->id, shown_reference(name), "tag");
  return plain_response(201);
}

// Clients put the answer into the spec of a service, where it would replace the user's own image by the registry's.
Result<Response> distribution(const ApiContext& context, const Request& request) {
  const std::string name = request.capture("name");
  const std::shared_ptr<Gateway> gateway = context.gateway();
  if (gateway && image_pins::is_movable(name) && find_own_image(name, context.images, *gateway))
    return Refusal{Errc::not_found,
                   name + " was built, loaded or tagged in this swarm, so no registry is asked for it"};
  auto credentials = parse_registry_auth(request.header("X-Registry-Auth"));
  if (!credentials) return credentials.refusal();
  auto found = context.images.distribution({name, "", std::move(*credentials)});
  if (!found) return found.refusal();
  Json platforms = Json::array();
  for (const auto& [architecture, os] : found->platforms)
    platforms.push_back(Json{{"architecture", architecture}, {"os", os}});
  return json_response(
      Json{{"Descriptor", {{"mediaType", found->media_type}, {"digest", found->digest}, {"size", found->size}}},
           {"Platforms", std::move(platforms)}});
}

}  // namespace

ApiHandlers image_handlers() {
  return {
      {{"GET", "/images/json", "image ls", Effect::read}, list_images},
      {{"GET", "/images/{name...}/json", "image inspect", Effect::read, kImageName}, inspect_image},
      {{"GET", "/images/{name...}/history", "image history", Effect::read, kImageName}, history},
      {{"POST", "/images/{name...}/tag", "image tag", Effect::act, kImageName}, tag},
      {{"GET", "/distribution/{name...}/json", "image inspect", Effect::read, kByName}, distribution},
  };
}

}  // namespace skein
