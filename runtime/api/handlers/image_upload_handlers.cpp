#include <nlohmann/json.hpp>
#include <vector>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/streams/progress_stream.h"
#include "runtime/build/change_variables.h"
#include "runtime/images/manifest.h"

namespace skein {
namespace {

ByteSource bytes_of(BodySource* body) {
  return [body](char* into, std::size_t size_max) { return body->read(into, size_max); };
}

// Docker's client sends name and tag, or name and digest, apart.
std::string joined_reference(const std::string& name, const std::string& tag) {
  if (tag.empty()) return name;
  return name + (tag.find(':') != std::string::npos ? "@" : ":") + tag;
}

bool names_one_image(const std::string& reference) {
  return reference.find_first_of(":@", reference.rfind('/') + 1) != std::string::npos;
}

// As it was asked for; without a tag, each of the repository's.
Result<std::vector<PullRequest>> each_wanted(ImageStore& images, const PullRequest& wanted) {
  if (names_one_image(wanted.reference)) return std::vector{wanted};
  const auto tags = images.tags(wanted);
  if (!tags) return tags.refusal();
  std::vector<PullRequest> out;
  for (const std::string& tag : *tags) {
    out.push_back(wanted);
    out.back().reference += ":" + tag;
  }
  return out;
}

// The status 401 makes Docker's client ask for a password, also in a script, instead of showing the cause.
Refusal as_failed_pull(Refusal why) {
  if (why.code == Errc::unauthenticated) why.code = Errc::fault;
  return why;
}

Result<Response> pull(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  auto credentials = parse_registry_auth(request.header("X-Registry-Auth"));
  if (!credentials) return credentials.refusal();
  const PullRequest wanted{joined_reference(query.get("fromImage"), query.get("tag")), query.get("platform"),
                           std::move(*credentials)};
  return progress_stream([&context, wanted](const Progress& progress, const std::stop_token& stop) -> Result<void> {
    auto all = each_wanted(context.images, wanted);
    if (!all) return as_failed_pull(all.refusal());
    for (PullRequest& one : *all) {
      one.stop = stop;
      if (auto pulled = context.images.pull(one, progress); !pulled) return as_failed_pull(pulled.refusal());
      const std::string name = shown_reference(one.reference);
      context.tell_image(name, name.substr(0, name.find_first_of(":@", name.rfind('/') + 1)), "pull");
    }
    return {};
  });
}

Result<Response> import(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  if (query.get("fromSrc").empty()) return Refusal{Errc::invalid, "either fromImage or fromSrc must be given"};
  if (query.get("fromSrc") != "-")
    return Refusal{Errc::unimplemented, "importing from a URL is not supported: send the archive as the body"};
  auto changes = build::expand_changes(query.all("changes"), {});
  if (!changes) return changes.refusal();
  if (auto platform = images::parse_platform(query.get("platform")); !platform) return platform.refusal();
  const ImageImport wanted{query.get("repo"), query.get("tag"), std::move(*changes), query.get("message"),
                           query.get("platform")};
  return progress_stream(
      [&context, wanted, body = request.body](const Progress& progress, const std::stop_token&) -> Result<void> {
        auto id = context.images.import(bytes_of(body), wanted);
        if (!id) return id.refusal();
        context.tell_image(*id, *id, "import");
        progress({{"status", *id}});
        return {};
      });
}

// "Loaded image: bb:1", "Loaded image ID: sha256:..."
void tell_loaded(const ApiContext& context, const nlohmann::json& line) {
  const std::string text = line.value("stream", std::string{});
  const std::size_t colon = text.find(": ");
  if (!text.starts_with("Loaded image") || colon == std::string::npos) return;
  const auto image = context.images.find(text.substr(colon + 2, text.find('\n') - colon - 2));
  if (image) context.tell_image(image->id, image->id, "load");
}

// `quiet`: what was loaded is told, once it is there, and nothing of the way to it.
Result<void> load_quietly(ImageStore& images, BodySource* body, const Progress& progress) {
  std::vector<nlohmann::json> told;
  const auto loaded = images.load(bytes_of(body), [&](const nlohmann::json& line) {
    if (line.contains("stream")) told.push_back(line);
  });
  if (!loaded) return loaded;
  for (const nlohmann::json& line : told) progress(line);
  return {};
}

Result<Response> load(const ApiContext& context, const Request& request) {
  const bool quiet = request.target.query.flag("quiet");
  return progress_stream(
      [&context, body = request.body, quiet](const Progress& progress, const std::stop_token&) -> Result<void> {
        const Progress telling = [&](const nlohmann::json& line) {
          tell_loaded(context, line);
          progress(line);
        };
        const auto loaded =
            quiet ? load_quietly(context.images, body, telling) : context.images.load(bytes_of(body), telling);
        // Docker's status is 200 whatever the archive is, and docker-py has a type of its own for this error.
        if (!loaded)
          progress({{"errorDetail", {{"message", loaded.refusal().text}}}, {"error", loaded.refusal().text}});
        return {};
      });
}

}  // namespace

ApiHandlers image_upload_handlers() {
  return {
      {{"POST", "/images/create?fromImage", "image pull", Effect::act, {RequestSubject::Kind::name, "?fromImage"}},
       pull},
      {{"POST", "/images/create", "image import", Effect::act, {RequestSubject::Kind::name, "?repo"}, Body::archive},
       import},
      {{"POST", "/images/load", "image load", Effect::act, {}, Body::archive}, load},
  };
}

}  // namespace skein
