#include <algorithm>
#include <filesystem>
#include <iterator>

#include "runtime/api/handlers/container_rows.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/handlers/layer_shares.h"
#include "runtime/api/json/image_json.h"
#include "runtime/api/json/info_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/volume_json.h"
#include "runtime/build/cache_mounts.h"
#include "runtime/containers/logs/log_spool.h"

namespace skein {
namespace {

// What the Swarm header says: it only hides commands in the CLI's help.
std::string swarm_header(const ApiContext& context) {
  const LocalState state = context.node.state();
  std::string text{name_of(state.kind)};
  if (state.kind == LocalState::Kind::active) text += context.gateway() ? "/manager" : "/worker";
  return text;
}

Response ping(const ApiContext& context) {
  Response response = plain_response(200, "OK", "text/plain; charset=utf-8");
  response.headers = {{"Builder-Version", ""},
                      {"Cache-Control", "no-cache, no-store, must-revalidate"},
                      {"Pragma", "no-cache"},
                      {"Swarm", swarm_header(context)}};
  return response;
}

Result<Response> log_in(const ApiContext& context, const Request& request) {
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "AuthConfig", fault};
  const RegistryCredentials credentials{from.text("username"), from.text("password"), from.text("identitytoken"), ""};
  const std::string registry = from.text("serveraddress");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto fine = context.images.login(registry, credentials); !fine) return fine.refusal();
  return json_response(Json{{"Status", "Login Succeeded"}, {"IdentityToken", ""}});
}

// Returns the bytes of all layers.
std::uint64_t put_images(Json& out, const ApiContext& context, const std::vector<ContainerRecord>& containers) {
  const std::vector<Image> images = context.images.list();
  const LayerShares shares{images};
  for (const Image& image : images) {
    if (image.intermediate) continue;
    out.push_back(image_summary(image));
    out.back()["SharedSize"] = shares.shared_bytes(image);
    out.back()["Containers"] = std::count_if(containers.begin(), containers.end(),
                                             [&](const ContainerRecord& each) { return each.image_id == image.id; });
  }
  return shares.all_bytes();
}

Json containers_of(const ApiContext& context, const std::vector<ContainerRecord>& all) {
  Json containers = Json::array();
  const NetworkNames names = network_names(context);
  for (const ContainerRecord& container : all) {
    containers.push_back(container_row(context, container, names));
    Json& row = containers.back();
    put_size(row, context, container);
    const std::uint64_t log = log_disk_bytes(container.log_path);
    put(row, "SizeRw", row.value("SizeRw", std::uint64_t{0}) + log);  // the one size that clients add up
    row["SizeLog"] = log;
  }
  return containers;
}

Json volumes_of(const ApiContext& context) {
  Json volumes = Json::array();
  const auto users = volume_users(context.containers);
  for (const Volume& volume : context.volumes.list()) {
    volumes.push_back(volume_to_json(volume));
    const auto found = users.find(volume.name);
    volumes.back()["UsageData"] = Json{{"Size", context.volumes.size_bytes(volume.name)},
                                       {"RefCount", found == users.end() ? 0 : found->second.size()}};
  }
  return volumes;
}

Json build_caches_of(const ApiContext& context) {
  Json caches = Json::array();
  for (const build::CacheRecord& cache : build::CacheMounts{context.node.facts().data_root}.list())
    caches.push_back(Json{{"ID", cache.key},
                          {"Type", "exec.cachemount"},
                          {"Description", "cached mount " + cache.id},
                          {"Size", cache.size_bytes},
                          {"CreatedAt", rfc3339(cache.created)},
                          {"LastUsedAt", rfc3339(cache.last_used)}});
  return caches;
}

// `type`, as often as given; without it all. What was not asked for is null.
Result<Response> disk_usage(const ApiContext& context, const Request& request) {
  const std::vector<std::string> types = request.target.query.all("type");
  for (const std::string& type : types)
    if (type != "container" && type != "image" && type != "volume" && type != "build-cache")
      return Refusal{Errc::invalid, "unknown object type: " + type};
  const auto asked = [&](const char* type) {
    return types.empty() || std::find(types.begin(), types.end(), type) != types.end();
  };
  const std::vector<ContainerRecord> all = newest_first(context.containers);
  Json images = Json::array();
  const std::uint64_t size = asked("image") ? put_images(images, context, all) : 0;
  return json_response(Json{{"LayersSize", size},
                            {"Images", asked("image") ? std::move(images) : Json(nullptr)},
                            {"Containers", asked("container") ? containers_of(context, all) : Json(nullptr)},
                            {"Volumes", asked("volume") ? volumes_of(context) : Json(nullptr)},
                            {"BuildCache", asked("build-cache") ? build_caches_of(context) : Json(nullptr)}});
}

std::int64_t count_entries(const char* folder) {
  std::error_code error;
  const std::filesystem::directory_iterator entries{folder, error};
  return error ? 0 : std::distance(begin(entries), end(entries));
}

Json engine_info(const ApiContext& context) {
  Json out = info_json(context);
  out["NFd"] = count_entries("/proc/self/fd");
  out["NGoroutines"] = count_entries("/proc/self/task");  // threads
  return out;
}

Result<Response> answer_ping(const ApiContext& context, const Request& /*request*/) { return ping(context); }

Result<Response> answer_version(const ApiContext& context, const Request& /*request*/) {
  return json_response(version_json(context));
}

Result<Response> answer_info(const ApiContext& context, const Request& /*request*/) {
  return json_response(engine_info(context));
}

}  // namespace

ApiHandlers system_handlers() {
  return {
      {{"GET", "/_ping", "ping", Effect::quiet, {}, Body::none, Readers::auditors}, answer_ping},
      {{"GET", "/version", "version", Effect::read, {}, Body::none, Readers::auditors}, answer_version},
      {{"GET", "/info", "system info", Effect::read}, answer_info},
      {{"POST", "/auth", "login", Effect::act, {}, Body::json}, log_in},
      {{"GET", "/system/df", "system df", Effect::read}, disk_usage},
  };
}

}  // namespace skein
