// docker save and docker push.
#include <set>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/api/streams/progress_stream.h"

namespace skein {
namespace {

Response archive_of(const ApiContext& context, std::vector<std::string> names) {
  Response response = plain_response(200, {}, "application/x-tar");
  response.stream = [&context, names = std::move(names)](OutStream& out) -> Result<void> {
    auto saved = context.images.save(names, [&](std::string_view bytes) { return out.write(bytes); });
    if (!saved) return saved;
    for (const std::string& name : names)
      if (const auto image = context.images.find(name)) context.tell_image(image->id, image->id, "save");
    return {};
  };
  return response;
}

// A name without a tag stands for all tags of the repository.
Result<void> ask_about_images(const ApiContext& context, const Request& request,
                              const std::vector<std::string>& names) {
  std::set<std::string> repositories;
  for (const std::string& name : names) {
    if (const auto image = context.images.find(name))
      if (auto may = permit_of(request).ask_about(object_of(*image, name)); !may) return may;
    const std::string shown = shown_reference(name);
    if (name.find_first_of(":@", name.rfind('/') + 1) == std::string::npos)
      repositories.insert(shown.substr(0, shown.rfind(':')));
  }
  if (repositories.empty()) return {};
  for (const Image& image : context.images.list())
    for (const std::string& tag : image.tags)
      if (repositories.contains(tag.substr(0, tag.rfind(':'))))
        if (auto may = permit_of(request).ask_about(object_of(image, tag)); !may) return may;
  return {};
}

Result<Response> save(const ApiContext& context, const Request& request) {
  if (auto may = ask_about_images(context, request, {request.capture("name")}); !may) return may.refusal();
  return archive_of(context, {request.capture("name")});
}

Result<Response> save_several(const ApiContext& context, const Request& request) {
  const std::vector<std::string> names = request.target.query.all("names");
  if (names.empty()) return Refusal{Errc::invalid, "no images to save"};
  if (auto may = ask_about_images(context, request, names); !may) return may.refusal();
  return archive_of(context, names);
}

constexpr Unsupported kNotPushed[] = {{"platform", "images are stored for one platform only"}};

Result<Response> push(const ApiContext& context, const Request& request) {
  if (auto fine = refuse_unsupported(request.target.query, kNotPushed); !fine) return fine.refusal();
  auto credentials = parse_registry_auth(request.header("X-Registry-Auth"));
  if (!credentials) return credentials.refusal();
  const std::string name = request.capture("name"), tag = request.target.query.get("tag");
  const PushRequest wanted{tag.empty() ? name : name + ":" + tag,
                           tag.empty() && name.find(':', name.rfind('/') + 1) == std::string::npos,
                           std::move(*credentials)};
  if (auto may = ask_about_images(context, request, {wanted.reference}); !may) return may.refusal();
  return progress_stream(
      [&context, wanted, name](const Progress& progress, const std::stop_token& stop) -> Result<void> {
        PushRequest stoppable = wanted;
        stoppable.stop = stop;
        if (auto pushed = context.images.push(stoppable, progress); !pushed) return pushed;
        context.tell_image(shown_reference(wanted.reference), name, "push");
        return {};
      });
}

}  // namespace

ApiHandlers image_download_handlers() {
  return {
      {{"GET", "/images/get", "image save", Effect::disclose}, save_several},
      {{"GET", "/images/{name...}/get", "image save", Effect::disclose, kImageName}, save},
      {{"POST", "/images/{name...}/push", "image push", Effect::act, kByName}, push},
  };
}

}  // namespace skein
