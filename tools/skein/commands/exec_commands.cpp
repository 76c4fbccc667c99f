// exec and attach.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/client/exec_session.h"
#include "tools/skein/client/task_containers.h"
#include "tools/skein/flags/environment.h"
#include "tools/skein/flags/flag_values.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

struct ExecFlags {
  std::string container, user, working_dir, detach_keys;
  std::vector<std::string> env, env_files, command;
  bool in = false, tty = false, detach = false, privileged = false;
};

// NAME alone takes the value it has here, as docker's --env does.
Result<std::vector<std::string>> variables_of(const Session& session, const ExecFlags& flags) {
  std::vector<std::string> out;
  for (const std::string& path : flags.env_files) {
    const auto lines = read_env_file(path);
    if (!lines) return lines.refusal();
    out.insert(out.end(), lines->begin(), lines->end());
  }
  out.insert(out.end(), flags.env.begin(), flags.env.end());
  return with_values(std::move(out), environment_of(session.console));
}

int exec(Session& session, const ExecFlags& flags) {
  if (flags.tty && flags.in && ::isatty(STDIN_FILENO) == 0) return session.complain("the input device is not a TTY");
  const auto env = variables_of(session, flags);
  if (!env) return session.complain(env.refusal().text);
  const Result<std::string> id = container_id_of(session, flags.container);
  if (!id) return session.fail(id.refusal());
  auto engine = session.engine();
  const auto made = engine.post("/containers/" + *id + "/exec", Json{{"User", flags.user},
                                                                     {"Privileged", flags.privileged},
                                                                     {"Tty", flags.tty},
                                                                     {"AttachStdin", flags.in && !flags.detach},
                                                                     {"AttachStdout", !flags.detach},
                                                                     {"AttachStderr", !flags.detach},
                                                                     {"DetachKeys", flags.detach_keys},
                                                                     {"Env", *env},
                                                                     {"WorkingDir", flags.working_dir},
                                                                     {"Cmd", flags.command}});
  if (!made) return session.fail(made.refusal());
  const std::string path = "/exec/" + made->at("Id").get<std::string>();
  const Json start{{"Detach", flags.detach}, {"Tty", flags.tty}};
  if (flags.detach) {
    const auto started = engine.post(path + "/start", start);
    return started ? kDone : session.fail(started.refusal());
  }
  const auto copied =
      copy_streams(session, path + "/start", start, {flags.in, flags.tty, flags.tty ? path + "/resize" : ""});
  if (!copied) return session.fail(copied.refusal());
  const auto state = engine.get(path + "/json");
  if (!state) return session.fail(state.refusal());
  const Json code = state->value("ExitCode", Json());
  return code.is_number() ? code.get<int>() : kDone;
}

void add_exec(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("exec", "Execute a command in a running container");
  const auto flags = std::make_shared<ExecFlags>();
  command->add_flag("-i,--interactive", flags->in, "Keep STDIN open even if not attached");
  command->add_flag("-t,--tty", flags->tty, "Allocate a pseudo-TTY");
  command->add_flag("-d,--detach", flags->detach, "Detached mode: run command in the background");
  command->add_flag("--privileged", flags->privileged, "Give extended privileges to the command");
  command->add_option("-u,--user", flags->user, "Username or UID (format: \"<name|uid>[:<group|gid>]\")");
  command->add_option("-w,--workdir", flags->working_dir, "Working directory inside the container");
  command->add_option("-e,--env", flags->env, "Set environment variables")->allow_extra_args(false);
  command->add_option("--env-file", flags->env_files, "Read in a file of environment variables")
      ->allow_extra_args(false);
  command->add_option("--detach-keys", flags->detach_keys, "Override the key sequence for detaching a container");
  command->prefix_command();  // what follows the container is the command's own
  command->callback([=, &session] {
    session.action = [=, &session] {
      if (const auto fault = fault_in_words(*command, {"CONTAINER", "COMMAND"})) return session.misuse(*fault);
      const auto words = command->remaining();
      flags->container = words.front();
      flags->command.assign(words.begin() + 1, words.end());
      return exec(session, *flags);
    };
  });
}

// A container with --rm may be gone when its stream has ended. Its last event `die` has the status.
int status_after_refusal(Session& session, const std::string& id, const Refusal& refusal) {
  if (refusal.code != Errc::not_found) return session.fail(refusal);
  const Json filters{{"container", Json::array({id})}, {"event", Json::array({"die"})}};
  const std::int64_t now_ns = session.console.now().ns;
  const std::string path = fmt::format("/events?since=1&until={}.{:09}&filters={}", now_ns / kSecondNs,
                                       now_ns % kSecondNs, percent_encode(dump(filters)));
  std::optional<int> status;
  const Result<void> read = session.engine().lines({.path = path}, [&](const Json& event) {
    if (const auto code = parse_natural(text_part(part(event, "Actor", "Attributes"), "exitCode")))
      status = static_cast<int>(*code);
    return true;
  });
  return read && status ? *status : session.fail(refusal);
}

int attach(Session& session, const std::string& name, bool without_input) {
  const auto container = session.engine().get("/containers/" + name + "/json");
  if (!container) return session.fail(container.refusal());
  if (!container->at("State").value("Running", false))
    return session.complain("You cannot attach to a stopped container, start it first");
  const bool tty = container->at("Config").value("Tty", false);
  const bool in = !without_input && container->at("Config").value("OpenStdin", false);
  const std::string id = text_part(*container, "Id"), path = "/containers/" + id;
  const auto copied =
      copy_streams(session, path + "/attach?stream=1&stdout=1&stderr=1&stdin=" + (in ? "1" : "0"), Json::object(),
                   {in, tty, tty ? path + "/resize" : "", {}, tty ? "" : path + "/kill?signal="});
  if (!copied) return session.fail(copied.refusal());
  if (in && !tty) {  // the stream may end with the input, before the container does
    const auto waited = session.engine().post(path + "/wait");
    return waited ? waited->value("StatusCode", 0) : status_after_refusal(session, id, waited.refusal());
  }
  const auto ended = session.engine().get(path + "/json");
  return ended ? ended->at("State").value("ExitCode", 0) : status_after_refusal(session, id, ended.refusal());
}

void add_attach(CLI::App& parent, Session& session) {
  CLI::App* command =
      parent.add_subcommand("attach", "Attach local standard input, output, and error streams to a running container");
  const auto name = std::make_shared<std::string>();
  const auto without_input = std::make_shared<bool>(false);
  command->add_flag("--no-stdin", *without_input, "Do not attach STDIN");
  command->add_option("container", *name)->required();
  command->callback(
      [=, &session] { session.action = [=, &session] { return attach(session, *name, *without_input); }; });
}

}  // namespace

void add_exec_commands(CLI::App& parent, Session& session) {
  add_exec(parent, session);
  add_attach(parent, session);
}

}  // namespace skein::cli
