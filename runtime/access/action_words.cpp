#include "runtime/access/action_words.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace skein {
namespace {

using Segments = std::vector<std::string>;

// Those that an AskedAct or a command can have.
constexpr std::array<std::string_view, 64> kActions{"access create",
                                                    "access rm",
                                                    "backup",
                                                    "builder prune",
                                                    "config create",
                                                    "config rm",
                                                    "config update",
                                                    "console",
                                                    "container attach",
                                                    "container commit",
                                                    "container cp",
                                                    "container create",
                                                    "container exec",
                                                    "container export",
                                                    "container kill",
                                                    "container logs",
                                                    "container pause",
                                                    "container prune",
                                                    "container rename",
                                                    "container restart",
                                                    "container rm",
                                                    "container start",
                                                    "container stop",
                                                    "container unpause",
                                                    "container update",
                                                    "image build",
                                                    "image import",
                                                    "image load",
                                                    "image prune",
                                                    "image pull",
                                                    "image push",
                                                    "image rm",
                                                    "image save",
                                                    "image tag",
                                                    "login",
                                                    "network connect",
                                                    "network create",
                                                    "network disconnect",
                                                    "network prune",
                                                    "network rm",
                                                    "node readmit",
                                                    "node rm",
                                                    "node update",
                                                    "restore",
                                                    "secret create",
                                                    "secret rm",
                                                    "secret update",
                                                    "service create",
                                                    "service logs",
                                                    "service rm",
                                                    "service rollback",
                                                    "service update",
                                                    "setting set",
                                                    "swarm init",
                                                    "swarm join",
                                                    "swarm join-token",
                                                    "swarm leave",
                                                    "swarm unlock",
                                                    "swarm unlock-key",
                                                    "swarm update",
                                                    "volume create",
                                                    "volume prune",
                                                    "volume release",
                                                    "volume rm"};

// One kind of request whose words do not follow from its path.
struct Special {
  std::string_view method, path;  // "*" stands for one segment or more
  std::string_view action;
  Weight weight = Weight::act;
  std::string_view named_by = {};  // the parameter that has the name; empty: the segment at "*"
};
constexpr Special kSpecials[] = {
    {"POST", "exec/*/start", "container exec"},
    {"POST", "exec/*/resize", "container exec", Weight::step},
    {"POST", "containers/*/exec", "container exec", Weight::step},
    {"POST", "containers/*/resize", "container attach", Weight::step},
    {"POST", "containers/*/wait", "container wait", Weight::step},
    {"GET", "containers/*/attach/ws", "container attach"},
    {"GET", "containers/*/archive", "container cp"},
    {"PUT", "containers/*/archive", "container cp"},
    {"GET", "containers/*/export", "container export"},
    {"GET", "containers/*/logs", "container logs", Weight::read},
    {"GET", "services/*/logs", "service logs", Weight::read},
    {"GET", "tasks/*/logs", "service logs", Weight::read},
    {"POST", "commit", "container commit", Weight::act, "container"},
    {"POST", "auth", "login"},
    {"POST", "build", "image build", Weight::act, "t"},
    {"POST", "build/prune", "builder prune"},
    {"POST", "session", "image build", Weight::step},
    {"POST", "grpc", "image build", Weight::step},
    {"POST", "images/create", "image pull", Weight::act, "fromImage"},
    {"GET", "images/get", "image save", Weight::read, "names"},
    {"GET", "images/*/get", "image save", Weight::read},
    {"GET", "swarm", "swarm join-token"},
    {"GET", "swarm/unlockkey", "swarm unlock-key"},
    {"POST", "swarm/init", "swarm init", Weight::command},
    {"POST", "swarm/update", "swarm update", Weight::command},
    {"POST", "skein/v1/backup", "backup", Weight::act, "file"},
    {"POST", "skein/v1/restore", "restore", Weight::act, "file"},
    {"POST", "skein/v1/restore/drill", "restore", Weight::act, "file"},
    {"POST", "skein/v1/restore/replace", "restore", Weight::act, "file"},
    {"POST", "skein/v1/reconnect", "swarm join", Weight::act, "addr"},
    {"POST", "skein/v1/console", "console"},
    {"POST", "skein/v1/access", "access create", Weight::command},
    {"DELETE", "skein/v1/access/*", "access rm", Weight::command},
};

// Kinds of objects: the first segment of a path, and docker's word for one of them.
struct Kind {
  std::string_view path, word;
  bool of_cluster = false;
};
constexpr Kind kObjectKinds[] = {{"containers", "container"}, {"images", "image"},           {"volumes", "volume"},
                                 {"networks", "network"},     {"services", "service", true}, {"nodes", "node", true},
                                 {"secrets", "secret", true}, {"configs", "config", true},   {"plugins", "plugin"},
                                 {"distribution", "image"},   {"tasks", "task", true}};

bool is_prefix_of_version(const std::string& segment) {
  return segment.size() > 1 && segment.front() == 'v' &&
         segment.find_first_not_of("0123456789.", 1) == std::string::npos;
}

std::string joined(const Segments& segments, std::size_t from, std::size_t to) {
  std::string text;
  for (std::size_t i = from; i < to; ++i) text += (text.empty() ? "" : "/") + segments[i];
  return text;
}

// What stands for "*" in `pattern`; nullopt: the path is another one.
std::optional<std::string> captured_by(std::string_view pattern, const std::string& path) {
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return path == pattern ? std::optional{std::string{}} : std::nullopt;
  const std::string_view before = pattern.substr(0, star), after = pattern.substr(star + 1);
  if (path.size() <= before.size() + after.size() || !path.starts_with(before) || !path.ends_with(after))
    return std::nullopt;
  return path.substr(before.size(), path.size() - before.size() - after.size());
}

std::optional<AskedAct> special_act(const Request& request, const std::string& path) {
  for (const Special& special : kSpecials) {
    if (special.method != request.method) continue;
    std::optional<std::string> typed = captured_by(special.path, path);
    if (!typed) continue;
    if (!special.named_by.empty()) typed = request.target.query.get(special.named_by);
    if (special.action == "image pull" && typed->empty()) return AskedAct{"image import", "", special.weight};
    return AskedAct{std::string{special.action}, *typed, special.weight, path.starts_with("exec/")};
  }
  return std::nullopt;
}

// "containers/web/kill" -> "container kill", about "web".
AskedAct object_act(const Request& request, const Segments& segments, const Kind& kind) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  const bool has_verb = segments.size() > 2 && request.method != "DELETE";
  const bool of_all = segments.size() == 2 && request.method == "POST";  // "containers/create", "images/load"
  AskedAct act;
  std::string verb = request.method == "DELETE" ? "rm" : "inspect";
  if (has_verb || of_all) verb = segments.back();
  const bool lists = reads && segments.size() == 2 && segments.back() == "json";
  if (lists) verb = "ls";
  if (verb == "json") verb = "inspect";
  act.action = std::string{kind.word} + " " + verb;
  if (of_all) act.typed = request.target.query.get("name");
  if (!of_all && !lists) act.typed = joined(segments, 1, segments.size() - (has_verb ? 1 : 0));
  if (!reads) act.weight = kind.of_cluster ? Weight::command : Weight::act;
  return act;
}

}  // namespace

AskedAct asked_act(const Request& request) {
  Segments segments = request.target.segments;
  if (!segments.empty() && is_prefix_of_version(segments.front())) segments.erase(segments.begin());
  const std::string path = joined(segments, 0, segments.size());
  if (std::optional<AskedAct> special = special_act(request, path)) return *std::move(special);
  for (const Kind& kind : kObjectKinds)
    if (segments.size() > 1 && segments.front() == kind.path) return object_act(request, segments, kind);
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (segments.size() == 2 && segments.front() == "swarm") return {"swarm " + segments[1], "", Weight::act};
  return {reads ? "read" : request.method, path, reads ? Weight::read : Weight::act};
}

std::string action_of(const Command& command) {
  switch (command.body_case()) {
    case Command::kFoundCluster:
      return "swarm init";
    case Command::kUpdateCluster:
      return "swarm update";
    case Command::kChangeSetting:
      return "setting set";
    case Command::kReleaseVolume:
      return "volume release";
    case Command::kUpdateNode:
      return "node update";
    case Command::kRemoveNode:
      return "node rm";
    case Command::kReadmitNode:
      return "node readmit";
    case Command::kCreateService:
      return "service create";
    case Command::kUpdateService:
      return command.update_service().rollback() ? "service rollback" : "service update";
    case Command::kRemoveService:
      return "service rm";
    case Command::kCreateNetwork:
      return "network create";
    case Command::kRemoveNetwork:
      return "network rm";
    case Command::kCreateSecret:
      return "secret create";
    case Command::kRelabelSecret:
      return "secret update";
    case Command::kRemoveSecret:
      return "secret rm";
    case Command::kCreateConfig:
      return "config create";
    case Command::kRelabelConfig:
      return "config update";
    case Command::kRemoveConfig:
      return "config rm";
    case Command::kCreateAccessToken:
      return "access create";
    case Command::kRemoveAccessToken:
      return "access rm";
    default:
      return "";  // of nodes among themselves
  }
}

std::span<const std::string_view> known_actions() { return kActions; }

}  // namespace skein
