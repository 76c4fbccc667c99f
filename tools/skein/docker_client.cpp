#include "tools/skein/docker_client.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

// Has one character for each time that skein forwarded a command line. The other `docker` may be a script that calls
// this one; its plugins may do so too, for other commands.
constexpr const char* kForwardsVariable = "SKEIN_FORWARDS";
constexpr std::size_t kForwardsMax = 4;

// Without a driver, Docker makes a bridge network; skein makes only overlay networks.
bool creates_local_network(const CLI::App& command) {
  if (path_of(command) != "skein network create") return false;
  const std::vector<std::string>& drivers = command.get_option("--driver")->results();
  return drivers.empty() || drivers.back() != "overlay";
}

const CLI::App& chosen_command(const CLI::App& app) {
  const CLI::App* command = &app;
  while (command->remaining().empty() && !command->get_subcommands().empty())
    command = command->get_subcommands().front();
  return *command;
}

bool builds_from_input(const CLI::App& command) {
  return command.get_name() == "build" && command.get_option("path")->results() == std::vector<std::string>{"-"};
}

}  // namespace

std::string other_meaning(const CLI::App& app) {
  const CLI::App& command = chosen_command(app);
  if (creates_local_network(command)) return "only overlay networks can be created: add --driver overlay";
  if (path_of(command) == "skein tag" && command.get_option("target")->empty())
    return "tag needs a source and a target image; \"skein tag NAME\" names a moment of the cluster";
  return {};
}

bool needs_docker_client(const CLI::App& app) {
  const auto is_flag = [](const std::string& word) { return word.starts_with('-'); };
  const CLI::App* command = &chosen_command(app);
  const std::vector<std::string> unknown = command->remaining();
  // The words after the image or container are those of the container's program.
  if (command->get_prefix_command()) return !unknown.empty() && is_flag(unknown.front());
  return !unknown.empty() || !other_meaning(app).empty() || builds_from_input(*command);
}

void become_docker_client(const std::vector<std::string>& arguments, const Terminal& console) {
  const std::string forwards = console.environment(kForwardsVariable);
  if (forwards.size() >= kForwardsMax) return;
  ::setenv(kForwardsVariable, (forwards + "+").c_str(), 1);
  if (const std::string host = console.environment("SKEIN_HOST"); !host.empty())
    ::setenv("DOCKER_HOST", host.c_str(), 1);  // both clients use the same daemon

  std::vector<std::string> words = arguments;
  std::vector<char*> argv{nullptr};
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::istringstream folders{console.environment("PATH")};
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::string program = folder + "/docker";
    std::error_code unreadable;
    if (!folder.starts_with('/') || std::filesystem::equivalent(program, "/proc/self/exe", unreadable)) continue;
    argv.front() = program.data();
    ::execv(program.c_str(), argv.data());
  }
}

Printable docker_client_advice(const std::vector<std::string>& arguments) {
  const std::string command = arguments.empty() ? "" : arguments.front();
  const bool is_plugin = command == "compose" || command == "buildx";
  return printable(
      "\nThis docker is a link to skein, which has only a part of Docker's commands and flags.\n"
      "Docker's client has the others: install docker-ce-cli{} from Docker's repository.\n",
      is_plugin ? " and docker-" + command + "-plugin" : std::string{});
}

}  // namespace skein::cli
