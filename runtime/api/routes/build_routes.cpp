// docker build, with the functions of Docker's classic builder.
#include <nlohmann/json.hpp>

#include "runtime/api/json/containers/standalone_json.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/api/routes/routes.h"
#include "runtime/build/image_builder.h"
#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"
#include "runtime/images/manifest.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

constexpr Unsupported kNotBuilt[] = {{"squash", "layers cannot be merged"},
                                     {"securityopt", "build steps always use the default security options"},
                                     {"remote", "send the build context in the request body"},
                                     {"outputs", "it needs BuildKit"}};
constexpr const char* kHubKey = "https://index.docker.io/v1/";

// Parses the JSON in a query parameter; null if it is missing.
Result<nlohmann::json> json_in(const Query& query, const char* key) {
  const std::string text = query.get(key);
  if (text.empty()) return nlohmann::json();
  auto value = read_json(text);
  if (!value) return Refusal{Errc::invalid, std::string{"invalid "} + key + ": " + value.refusal().text};
  return value;
}

// The options of RUN's containers, as for `docker run`.
Result<StandaloneSpec> step_in(const ApiContext& context, const Query& query) {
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
  if (const auto hosts = query.all("extrahosts"); !hosts.empty()) host["ExtraHosts"] = hosts;
  auto ulimits = json_in(query, "ulimits");
  if (!ulimits) return ulimits.refusal();
  if (ulimits->is_array()) host["Ulimits"] = *ulimits;
  const nlohmann::json config = {{"HostConfig", host}};
  ReadFault fault;
  StandaloneWanted wanted = standalone_from_json(JsonReader{config, "Build", fault}, context.node.facts().cgroups);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  return std::move(wanted.spec);
}

using CredentialsOf = std::function<RegistryCredentials(const std::string& registry)>;

// X-Registry-Config: {"host": {"username": ..., "password": ...}}; ignored if it is not JSON, as Docker does.
Result<CredentialsOf> credentials_in(const Request& request) {
  const auto decoded = from_base64url(request.header("X-Registry-Config"));
  JsonFault fault;
  auto read = read_json(decoded.value_or("{}"), {}, &fault);
  if (fault.kind == JsonFault::Kind::limit) return invalid("invalid X-Registry-Config header: " + read.refusal().text);
  return CredentialsOf{[all = read ? *std::move(read) : nlohmann::json()](const std::string& registry) {
    const nlohmann::json& found = images::member(all, registry.empty() ? kHubKey : registry.c_str());
    return RegistryCredentials{images::text_at(found, "username"), images::text_at(found, "password"),
                               images::text_at(found, "identitytoken"), images::text_at(found, "registrytoken")};
  }};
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
  auto step = step_in(context, query);
  if (!step) return step.refusal();
  options.step = std::move(*step);
  auto credentials = credentials_in(request);
  if (!credentials) return credentials.refusal();
  options.credentials = *std::move(credentials);
  return options;
}

// Sends Docker's output to the client. `quiet`: only the image's id.
class BuildLines {
 public:
  BuildLines(OutStream& out, bool quiet) : out_{out}, quiet_{quiet} {}
  void tell(const nlohmann::json& line) {
    out_.write(line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\r\n");
  }
  void text(const std::string& text) {
    if (!quiet_) tell({{"stream", text}});
  }
  build::BuildOutput output() {
    return {[this](const std::string& text) { this->text(text); },
            [this](const nlohmann::json& line) {
              if (!quiet_) tell(line);
            },
            [this](const std::string& image) {
              if (!quiet_) tell({{"aux", {{"ID", image}}}});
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
    const build::BuildPorts ports{context.images,     context.containers, context.live,
                                  context.standalone, context.claims,     [this] { return context.random_id(); }};
    BuildLines lines{out, quiet};
    const std::vector<std::string> tags = options.tags;
    build::ImageBuilder builder{ports, std::move(options), files, lines.output()};
    out.open();
    const auto image = builder.build(file);
    Result<void> outcome = image ? Result<void>{} : image.refusal();
    if (image) lines.text("Successfully built " + images::short_id(*image) + "\n");
    if (image) outcome = tag_all(context, *image, tags, lines);
    if (image && quiet) lines.tell({{"stream", *image + "\n"}});
    if (outcome) return {};
    const std::string& why = outcome.refusal().text;
    nlohmann::json detail = {{"message", why}};
    if (builder.failed_code() != 0) detail["code"] = builder.failed_code();  // the client's exit status; 1 without it
    lines.tell({{"errorDetail", detail}, {"error", why}});
    return {};
  }
};

Result<Response> build_image(const ApiContext& context, const Request& request) {
  auto options = options_in(context, request);
  if (!options) return options.refusal();
  const ByteSource body = [&](char* into, std::size_t size) { return request.body->read(into, size); };
  auto files = build::BuildContext::unpack(body, context.node.facts().data_root + "/build/" + context.random_id());
  if (!files) return files.refusal();
  const auto text = files->take_dockerfile(request.target.query.get("dockerfile"));
  if (!text) return text.refusal();
  auto file = build::parse_dockerfile(*text);
  if (!file) return file.refusal();
  auto building = std::make_shared<Building>(
      Building{context, *std::move(options), *std::move(files), *std::move(file), request.target.query.flag("q")});
  Response response;
  response.stream = [building](OutStream& out) { return building->run(out); };
  return response;
}

// `docker system prune` calls it with the others. The builder's cache consists of images, which image prune removes.
Result<Response> prune_builds(const ApiContext& /*context*/, const Request& /*request*/) {
  return json_response(Json{{"CachesDeleted", Json::array()}, {"SpaceReclaimed", 0}});
}

}  // namespace

ApiRoutes build_routes() {
  return {
      {{"POST", "/build/prune", "builder prune", Effect::act}, prune_builds},
      {{"POST", "/build", "image build", Effect::act, {RequestSubject::Kind::name, "?t"}, Body::archive}, build_image},
  };
}

}  // namespace skein
