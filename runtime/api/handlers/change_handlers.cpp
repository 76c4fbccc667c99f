// docker diff, export and commit: how a container's files differ from its image.
#include <fcntl.h>

#include <nlohmann/json.hpp>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/containers/container_image_json.h"
#include "runtime/api/json/json_out.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/web_guard.h"
#include "runtime/build/change_variables.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/config_changes.h"
#include "runtime/images/json_read.h"

namespace skein {
namespace {

Result<Response> diff(const ApiContext& context, const Request& request) {
  const auto container = context.containers.find(request.capture("id"));
  if (!container) return container.refusal();
  const auto changes = context.live.changes(container->id);
  if (!changes) return changes.refusal();
  Json out = changes->empty() ? Json(nullptr) : Json::array();
  for (const FileChange& each : *changes)
    out.push_back(Json{{"Path", each.path}, {"Kind", static_cast<int>(each.kind)}});
  return json_response(out);
}

Result<Response> export_files(const ApiContext& context, const Request& request) {
  const auto container = container_in_turn(context, request.capture("id"));
  if (!container) return container.refusal();
  auto files = context.live.root_files(container->id);
  if (!files) return files.refusal();
  context.notify(*container, "export");
  Response response = plain_response(200, {}, "application/octet-stream");
  response.stream = [files = std::make_shared<const FileView>(std::move(*files))](OutStream& out) -> Result<void> {
    const ArchivePacker::Sink sink = [&](std::string_view bytes) { return out.write(bytes); };
    const UniqueFd root = open_in_root(files->path(), "/", O_RDONLY | O_DIRECTORY);
    ArchivePacker packer{sink, {.keeps_links = true}};
    if (auto added = packer.add_content(root.get()); !added) return added;
    if (auto whole = files->check_whole(); !whole) return whole;
    return packer.finish();
  };
  return response;
}

// Pauses the container while it exists, if wanted; the destructor resumes it even if the commit fails.
class Pause {
 public:
  Pause(LiveContainers& live, const ContainerRecord& container, bool wanted) : live_{live}, id_{container.id} {
    paused_ = wanted && container.running && live_.pause_for(id_, PauseCause::commit);
  }
  ~Pause() {
    if (paused_) (void)live_.end_pause(id_, PauseCause::commit);
  }
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;

 private:
  LiveContainers& live_;
  const std::string id_;
  bool paused_ = false;
};

// The image name from "repo" and "tag"; none if there is no "repo".
std::vector<std::string> names_in(const Query& query) {
  const std::string repository = query.get("repo"), tag = query.get("tag");
  if (repository.empty()) return {};
  return {tag.empty() ? repository : repository + ":" + tag};
}

// Clients that change nothing send "null", or no body.
Result<nlohmann::json> sent_config(const Request& request) {
  const auto text = request.whole_body();
  if (!text) return text.refusal();
  if (text->empty() || text->starts_with("null")) return nlohmann::json::object();
  if (auto fine = check_json_type(request); !fine) return fine.refusal();
  return parse_json(*text);
}

Result<DerivedImage> derived(const ApiContext& context, const ContainerRecord& container, const Query& query,
                             const nlohmann::json& sent) {
  const auto base = context.images.find(container.image_id);
  nlohmann::json config = image_config_of(container, base ? base->config.env : std::vector<std::string>{}, sent);
  const auto changes = build::expand_changes(query.all("changes"), images::texts_at(config, "Env"));
  if (!changes) return changes.refusal();
  if (auto fine = images::apply_changes(*changes, config); !fine) return fine.refusal();
  DerivedImage out;
  out.base = container.image_id;
  out.config_json = config.dump();
  for (const std::string& word : container.argv) out.created_by += (out.created_by.empty() ? "" : " ") + word;
  out.comment = query.get("comment");
  out.author = query.get("author");
  out.names = names_in(query);
  return out;
}

Result<Response> commit(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  const auto sent = sent_config(request);
  if (!sent) return sent.refusal();
  auto container = container_in_turn(context, query.get("container"));
  if (!container) return container.refusal();
  auto wanted = derived(context, *container, query, *sent);
  if (!wanted) return wanted.refusal();
  const Pause pause{context.live, *container, !query.has("pause") || query.flag("pause")};
  auto layer = context.live.layer(container->id);
  if (!layer) return layer.refusal();
  container->turn.reset();  // reading all files takes too long for a turn
  wanted->layer = *std::move(layer);
  const auto id = context.images.derive(*wanted);
  if (!id) return id.refusal();
  context.notify(*container, "commit",
                 {{"comment", wanted->comment},
                  {"imageID", *id},
                  {"imageRef", wanted->names.empty() ? "" : wanted->names.front()}});
  return json_response(Json{{"Id", *id}}, 201);
}

}  // namespace

ApiHandlers change_handlers() {
  return {
      {{"GET", "/containers/{id}/changes", "container changes", Effect::read, kContainerId}, diff},
      {{"GET", "/containers/{id}/export", "container export", Effect::act, kContainerId}, export_files},
      {{"POST",
        "/commit",
        "container commit",
        Effect::act,
        {RequestSubject::Kind::container, "?container"},
        Body::json},
       commit},
  };
}

}  // namespace skein
