// docker build, by the API of Docker's classic builder.
#include <sys/resource.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "runtime/api/handlers/container_uses.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/api/query_time.h"
#include "runtime/build/build_extras.h"
#include "runtime/build/cache_mounts.h"
#include "runtime/build/image_builder.h"
#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"
#include "runtime/images/manifest.h"
#include "runtime/images/reference.h"
#include "runtime/input/json_text.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

constexpr Unsupported kNotBuilt[] = {{"squash", "layers cannot be merged"},
                                     {"securityopt", "build steps always use the default security options"},
                                     {"outputs", "it needs BuildKit"}};

// Parses the JSON in a query parameter; null if it is missing.
Result<nlohmann::json> json_in(const Query& query, const char* key) {
  const std::string text = query.get(key);
  if (text.empty()) return nlohmann::json();
  auto value = read_json(text);
  if (!value) return Refusal{Errc::invalid, std::string{"invalid "} + key + ": " + value.refusal().text};
  return value;
}

// A core dump would bring the secrets of a step into its layer. A step may still raise the limit.
nlohmann::json without_core_dumps(nlohmann::json ulimits) {
  for (const nlohmann::json& each : ulimits)
    if (each.is_object() && each.contains("Name") && each["Name"] == "core") return ulimits;
  rlimit own{};
  ::getrlimit(RLIMIT_CORE, &own);
  const std::int64_t hard = own.rlim_max == RLIM_INFINITY ? -1 : static_cast<std::int64_t>(own.rlim_max);
  ulimits.push_back({{"Name", "core"}, {"Soft", 0}, {"Hard", hard}});
  return ulimits;
}

// The options of RUN's containers, as for `docker run`.
Result<StandaloneSpec> step_in(const ApiContext& context, const Query& query, bool has_network) {
  nlohmann::json host = nlohmann::json::object();
  for (const auto& [key, field] :
       {std::pair{"memory", "Memory"}, std::pair{"memswap", "MemorySwap"}, std::pair{"cpushares", "CpuShares"},
        std::pair{"cpuperiod", "CpuPeriod"}, std::pair{"cpuquota", "CpuQuota"}, std::pair{"shmsize", "ShmSize"}}) {
    const std::string text = query.get(key);
    if (text.empty() || text == "0") continue;
    const auto value = json_or_null(text);
    if (!value.is_number_integer()) return Refusal{Errc::invalid, std::string{"invalid "} + key + " '" + text + "'"};
    host[field] = value;
  }
  for (const auto& [key, field] : {std::pair{"cpusetcpus", "CpusetCpus"}, std::pair{"cpusetmems", "CpusetMems"},
                                   std::pair{"cgroupparent", "CgroupParent"}, std::pair{"networkmode", "NetworkMode"}})
    if (const std::string text = query.get(key); !text.empty()) host[field] = text;
  if (!has_network) host["NetworkMode"] = "none";
  if (const auto hosts = query.all("extrahosts"); !hosts.empty()) host["ExtraHosts"] = hosts;
  auto ulimits = json_in(query, "ulimits");
  if (!ulimits) return ulimits.refusal();
  host["Ulimits"] = without_core_dumps(ulimits->is_array() ? *ulimits : nlohmann::json::array());
  const nlohmann::json config = {{"HostConfig", host}};
  ReadFault fault;
  StandaloneWanted wanted = standalone_from_json(JsonReader{config, "Build", fault}, context.node.facts().cgroups);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  return std::move(wanted.spec);
}

// "https://host:5000/v2/" -> "host:5000"; all names of Docker Hub -> "docker.io"
std::string registry_in_key(const std::string& key) {
  const std::size_t scheme = key.find("://"), start = scheme == std::string::npos ? 0 : scheme + 3;
  const std::string host = key.substr(start, key.find('/', start) - start);
  return host == "index.docker.io" || host == "registry-1.docker.io" ? "docker.io" : host;
}

using CredentialsOf = std::function<RegistryCredentials(const std::string& image)>;

// X-Registry-Config: {"host": {"username": ..., "password": ...}}; ignored if it is not JSON, as Docker does.
Result<CredentialsOf> credentials_in(const Request& request, const build::BuildExtras& extras) {
  const auto decoded = from_base64url(request.header("X-Registry-Config"));
  JsonFault fault;
  const auto read = read_json(decoded.value_or("{}"), {}, &fault);
  if (fault.kind == JsonFault::Kind::limit) return invalid("invalid X-Registry-Config header: " + read.refusal().text);
  const nlohmann::json typed = read && read->is_object() ? *read : nlohmann::json::object();
  std::map<std::string, RegistryCredentials> all;
  for (const auto& [key, login] : typed.items()) {
    const std::string registry = registry_in_key(key);
    if (all.contains(registry) && key != registry) continue;
    all[registry] = {images::text_at(login, "username"), images::text_at(login, "password"),
                     images::text_at(login, "identitytoken"), images::text_at(login, "registrytoken")};
  }
  for (const auto& [key, header] : extras.logins)
    if (auto login = parse_registry_auth(header)) all[registry_in_key(key)] = *std::move(login);
  return CredentialsOf{[all = std::move(all)](const std::string& image) {
    const auto reference = images::parse_reference(image);
    const auto found = reference ? all.find(reference->domain) : all.end();
    return found == all.end() ? RegistryCredentials{} : found->second;
  }};
}

// Reads them from the beginning of the body.
Result<build::BuildExtras> extras_in(const Request& request) {
  const std::string typed = request.target.query.get("extras");
  if (typed.empty()) return build::BuildExtras{};
  const auto size = json_or_null(typed);
  if (!size.is_number_unsigned() || size.get<std::uint64_t>() > build::kBuildExtrasBytesMax)
    return invalid("invalid extras: the Dockerfile and the secrets may have " +
                   std::to_string(build::kBuildExtrasBytesMax) + " bytes in all");
  std::string text(size.get<std::size_t>(), '\0');
  for (std::size_t at = 0; at < text.size();) {
    const auto count = request.body->read(text.data() + at, text.size() - at);
    if (!count) return count.refusal();
    if (*count == 0) return invalid("invalid extras: the body ends before them");
    at += *count;
  }
  return build::read_extras(text);
}

// The daemon's proxies, as git reads them.
std::vector<std::string> git_environment(const HostFacts& facts) {
  std::vector<std::string> environment;
  if (!facts.http_proxy.empty()) environment.push_back("http_proxy=" + facts.http_proxy);
  if (!facts.https_proxy.empty()) environment.push_back("https_proxy=" + facts.https_proxy);
  environment.push_back("no_proxy=localhost,127.0.0.1,::1," + facts.no_proxy);
  return environment;
}

Result<build::BuildOptions> options_in(const ApiContext& context, const Request& request) {
  const Query& query = request.target.query;
  if (auto fine = refuse_unsupported(query, kNotBuilt); !fine) return fine.refusal();
  if (const std::string version = query.get("version"); version == "2")
    return Refusal{Errc::unimplemented, "this daemon has no BuildKit; use DOCKER_BUILDKIT=0 docker build"};
  else if (!version.empty() && version != "1")
    return Refusal{Errc::invalid, "invalid version " + version};
  build::BuildOptions options;
  for (const std::string& tag : query.all("t")) {
    if (auto fine = normalized_reference(tag); !fine) return fine.refusal();
    options.tags.push_back(tag);
  }
  options.target = query.get("target");
  options.platform = query.get("platform");
  if (auto platform = images::parse_platform(options.platform); !platform) return platform.refusal();
  options.use_cache = !query.flag("nocache");
  options.pull = query.flag("pull");
  options.keep_containers = query.has("rm") && !query.flag("rm") && !query.flag("forcerm");
  const auto arguments = json_in(query, "buildargs"), labels = json_in(query, "labels");
  const auto cache_from = json_in(query, "cachefrom");
  if (!cache_from) return cache_from.refusal();
  for (const auto& image : *cache_from)
    if (image.is_string()) options.cache_from.push_back(image);
  if (!arguments) return arguments.refusal();
  if (!labels) return labels.refusal();
  for (const auto& [name, value] : arguments->items())
    if (value.is_string()) options.arguments[name] = value;  // null: the client's environment does not have it
  for (const auto& [name, value] : labels->items())
    if (value.is_string()) options.labels.emplace_back(name, value);
  auto step = step_in(context, query, true), without_network = step_in(context, query, false);
  if (!step) return step.refusal();
  if (!without_network) return without_network.refusal();
  if (auto may = ask_about_uses(context, request, *step); !may) return may.refusal();
  options.step = *std::move(step);
  options.step_without_network = *std::move(without_network);
  options.git_environment = git_environment(context.node.facts());
  return options;
}

// Sends Docker's output to the client. `quiet`: only the image's id.
class BuildLines {
 public:
  BuildLines(OutStream& out, bool quiet) : out_{out}, quiet_{quiet} {}
  void notify(const nlohmann::json& line) {
    out_.write(line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\r\n");
  }
  void text(const std::string& text) {
    if (!quiet_) notify({{"stream", text}});
  }
  build::BuildOutput output() {
    return {[this](const std::string& text) { this->text(text); },
            [this](const nlohmann::json& line) {
              if (!quiet_) notify(line);
            },
            [this](const std::string& image) {
              if (!quiet_) notify({{"aux", {{"ID", image}}}});
            },
            [this] { return out_.gone(); }};
  }

 private:
  OutStream& out_;
  const bool quiet_;
};

Result<void> tag_all(const ApiContext& context, const std::string& image, const std::vector<std::string>& tags,
                     BuildLines& lines) {
  for (const std::string& tag : tags) {
    if (auto tagged = context.images.tag(image, tag, ""); !tagged) return tagged;
    context.tell_image(image, shown_reference(tag), "tag");
    lines.text("Successfully tagged " + shown_reference(tag) + "\n");
  }
  return {};
}

// Everything that the answer needs, once the context is received and the Dockerfile is parsed.
struct Building {
  const ApiContext& context;
  build::BuildOptions options;
  build::BuildContext files;
  build::Dockerfile file;
  bool quiet = false;

  Result<void> run(OutStream& out) {
    const build::BuildPorts ports{context.images,
                                  context.containers,
                                  context.live,
                                  context.standalone,
                                  context.claims,
                                  [this] { return context.random_id(); },
                                  context.node.facts().data_root};
    BuildLines lines{out, quiet};
    const std::vector<std::string> tags = options.tags;
    build::ImageBuilder builder{ports, std::move(options), files, lines.output()};
    out.open();
    const auto image = builder.build(file);
    Result<void> outcome = image ? Result<void>{} : image.refusal();
    if (image) lines.text("Successfully built " + images::short_id(*image) + "\n");
    if (image) outcome = tag_all(context, *image, tags, lines);
    if (image && quiet) lines.notify({{"stream", *image + "\n"}});
    if (outcome) return {};
    const std::string& why = outcome.refusal().text;
    nlohmann::json detail = {{"message", why}};
    if (builder.failed_code() != 0) detail["code"] = builder.failed_code();  // the client's exit status; 1 without it
    lines.notify({{"errorDetail", detail}, {"error", why}});
    return {};
  }
};

Result<build::BuildContext> context_in(const ApiContext& context, const Request& request,
                                       const build::BuildOptions& options) {
  const std::string folder = context.node.facts().data_root + "/build/" + context.random_id();
  if (const std::string remote = request.target.query.get("remote"); !remote.empty())
    return build::BuildContext::fetch(remote, folder, {options.git_environment});
  return build::BuildContext::unpack([&](char* into, std::size_t size) { return request.body->read(into, size); },
                                     folder);
}

Result<Response> build_image(const ApiContext& context, const Request& request) {
  auto options = options_in(context, request);
  if (!options) return options.refusal();
  auto extras = extras_in(request);
  if (!extras) return extras.refusal();
  auto credentials = credentials_in(request, *extras);
  if (!credentials) return credentials.refusal();
  options->credentials = *std::move(credentials);
  options->secrets = std::move(extras->secrets);
  auto files = context_in(context, request, *options);
  if (!files) return files.refusal();
  const auto text =
      extras->dockerfile ? *extras->dockerfile : files->take_dockerfile(request.target.query.get("dockerfile"));
  if (!text) return text.refusal();
  auto file = build::parse_dockerfile(*text);
  if (!file) return file.refusal();
  auto building = std::make_shared<Building>(
      Building{context, *std::move(options), *std::move(files), *std::move(file), request.target.query.flag("q")});
  Response response;
  response.stream = [building](OutStream& out) { return building->run(out); };
  return response;
}

// Bytes of caches that a prune is to leave. Newer clients have other names for it.
Result<std::uint64_t> kept_bytes_in(const Query& query) {
  if (const std::string text = query.get("min-free-space"); !text.empty() && text != "0")
    return invalid("min-free-space is not supported: use keep-storage");
  std::uint64_t kept = 0;
  for (const std::string key : {"keep-storage", "reserved-space", "max-used-space"}) {
    const std::string text = query.get(key);
    const auto bytes = json_or_null(text.empty() ? "0" : text);
    if (!bytes.is_number_unsigned()) return invalid("invalid " + key + " '" + text + "'");
    kept = std::max(kept, bytes.get<std::uint64_t>());
  }
  return kept;
}

// Labels come from `docker system prune`; a cache has none, and no parent.
bool is_cache_selected(const Filters& filters, const build::CacheRecord& cache) {
  return filters.prefix("id", cache.key) && filters.exact("type", "exec.cachemount") &&
         filters.contains("description", "cached mount " + cache.id) && filters.exact("inuse", "false") &&
         filters.exact("shared", "false") && filters.exact("private", "true") && !filters.has("parent") &&
         !filters.has("label");
}

// Removes the folders of cache mounts. The cache of steps consists of images, which image prune removes.
Result<Response> prune_builds(const ApiContext& context, const Request& request) {
  const auto filters = Filters::parse(
      request.target.query.get("filters"),
      {"until", "unused-for", "id", "parent", "type", "description", "inuse", "shared", "private", "label", "label!"});
  if (!filters) return filters.refusal();
  const auto until = filters->has("unused-for")
                         ? time_before(filters->values("unused-for").front(), context.clock.now())
                         : pruned_until(*filters, context.clock.now());
  if (!until) return until.refusal();
  const auto kept_bytes = kept_bytes_in(request.target.query);
  if (!kept_bytes) return kept_bytes.refusal();
  const build::CacheMounts caches{context.node.facts().data_root};
  const std::vector<build::CacheRecord> all = caches.list();
  std::uint64_t total_bytes = 0, reclaimed_bytes = 0;
  for (const build::CacheRecord& cache : all) total_bytes += cache.size_bytes;
  Json deleted = Json::array();
  for (const build::CacheRecord& cache : all) {
    if (*kept_bytes > 0 && total_bytes - reclaimed_bytes <= *kept_bytes) break;
    if (cache.last_used > *until || !is_cache_selected(*filters, cache)) continue;
    const auto removed = caches.remove(cache.key, context.claims, context.random_id());
    if (!removed) return removed.refusal();
    if (*removed) deleted.push_back(cache.key);
    if (*removed) reclaimed_bytes += cache.size_bytes;
  }
  return json_response(Json{{"CachesDeleted", std::move(deleted)}, {"SpaceReclaimed", reclaimed_bytes}});
}

}  // namespace

ApiHandlers build_handlers() {
  return {
      {{"POST", "/build/prune", "builder prune", Effect::act}, prune_builds},
      {{"POST", "/build", "image build", Effect::act, {RequestSubject::Kind::name, "?t"}, Body::archive}, build_image},
  };
}

}  // namespace skein
