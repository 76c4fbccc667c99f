#include "tools/skein/migrate/secret_values.h"

#include <array>
#include <chrono>
#include <fstream>
#include <iterator>
#include <sstream>
#include <thread>

#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/format/frame_reader.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

// Extracts the standard output from Docker's stream of a command without a terminal.
std::string output_of(const std::string& frames) {
  std::istringstream none;
  std::ostringstream out, err;
  Terminal console{.in = none, .out = out, .err = err, .now = nullptr, .pause = nullptr, .environment = nullptr};
  FrameReader{console}.take(frames);
  return out.str();
}

// dockerd ends the output of a command a moment before it knows how the command has ended.
bool has_succeeded(EngineClient& engine, const std::string& exec) {
  constexpr std::chrono::milliseconds kPause{50};
  constexpr int kPausesMax = 200;
  for (int i = 0;; ++i) {
    const auto state = engine.get("/exec/" + exec + "/json");
    const bool runs = state && part(*state, "Running") == Json(true);
    if (!runs || i == kPausesMax) return state && part(*state, "ExitCode") == Json(0);
    std::this_thread::sleep_for(kPause);
  }
}

// The path of the secret in tasks of the service; "": it does not use the secret.
std::string path_in_tasks(const Json& service, const std::string& secret) {
  for (const Json& each : part(service, "Spec", "TaskTemplate", "ContainerSpec", "Secrets")) {
    const std::string target = text_part(part(each, "File"), "Name");
    if (text_part(each, "SecretName") == secret) return target.starts_with('/') ? target : "/run/secrets/" + target;
  }
  return "";
}

bool is_wanted(const MigrationStep& step) {
  return step.kind == ObjectKind::secret && step.state == MigrationStep::State::wanted;
}

}  // namespace

Result<void> SecretValues::read_files(const std::vector<std::string>& typed) {
  for (const std::string& each : typed) {
    const std::size_t equals = each.find('=');
    if (equals == std::string::npos || equals == 0)
      return Refusal{Errc::invalid, "--secret takes the name of a secret and a file: NAME=FILE"};
    const std::string path = each.substr(equals + 1);
    std::ifstream file{path, std::ios::binary};
    std::string content{std::istreambuf_iterator<char>{file}, {}};
    if (!file.is_open() || file.bad())
      return Refusal{Errc::invalid, "--secret " + each.substr(0, equals) + ": cannot read " + path};
    values_[each.substr(0, equals)] = std::move(content);
  }
  return {};
}

// Small images may have no program `cat`, but a shell with that command.
Result<std::string> SecretValues::read_from(const Json& container, const std::string& path) {
  const std::array commands{Json::array({"cat", path}), Json::array({"sh", "-c", "cat \"$0\"", path})};
  for (const Json& command : commands) {
    const auto made =
        engine_.post("/containers/" + text_part(container, "Id") + "/exec",
                     Json{{"AttachStdout", true}, {"AttachStderr", true}, {"User", "0"}, {"Cmd", command}});
    if (!made) return made.refusal();
    const std::string id = text_part(*made, "Id");
    std::string frames;
    const auto run = engine_.stream({.method = "POST", .path = "/exec/" + id + "/start", .body = "{}"},
                                    [&](std::string_view bytes) { return frames += bytes, true; });
    if (run && has_succeeded(engine_, id)) return output_of(frames);
  }
  return Refusal{Errc::not_found, "its tasks have no program that could read it (cat); use --secret NAME=FILE"};
}

void SecretValues::read_task(const std::string& secret) {
  faults_[secret] =
      "no running task of this engine has it; repeat this --from a node that runs one, or use --secret NAME=FILE";
  for (const Json& service : from_.services) {
    const std::string path = path_in_tasks(service, secret);
    for (const Json& container : from_.containers) {
      if (path.empty() || !is_running_task(container, text_part(service, "ID"))) continue;
      auto content = read_from(container, path);
      if (content) values_[secret] = std::move(*content);
      if (content) return;
      faults_[secret] = content.refusal().text;
    }
  }
}

void SecretValues::read_steps(const std::vector<MigrationStep>& steps) {
  for (const MigrationStep& step : steps)
    if (!step.content.empty()) values_.try_emplace(step.name, step.content);
}

void SecretValues::read_tasks(const std::vector<MigrationStep>& steps) {
  for (const MigrationStep& step : steps)
    if (is_wanted(step) && !knows(step.name)) read_task(step.name);
}

void SecretValues::ask(Session& session, const std::vector<MigrationStep>& steps) {
  for (const MigrationStep& step : steps) {
    if (!is_wanted(step) || knows(step.name)) continue;
    std::string content =
        read_hidden_line(session.console, printable("Value of secret {} (Enter: leave it out): ", step.name));
    if (!content.empty()) values_[step.name] = std::move(content);
  }
}

void SecretValues::check(std::vector<MigrationStep>& steps, bool will_ask) const {
  for (MigrationStep& step : steps) {
    if (!is_wanted(step)) continue;
    const bool missing = !knows(step.name);
    step.note = missing ? "you will be asked for its value" : "";
    if (!missing || will_ask) continue;
    const auto fault = faults_.find(step.name);
    step.state = MigrationStep::State::impossible;
    step.note = fault != faults_.end() ? fault->second
                                       : "no API gives out its value: use --secret NAME=FILE or --secrets-from-tasks";
  }
}

}  // namespace skein::cli
