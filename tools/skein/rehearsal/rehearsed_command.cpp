#include "tools/skein/rehearsal/rehearsed_command.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string_view>
#include <utility>

#include "tools/skein/client/subprocess.h"

extern char** environ;

namespace skein::cli {
namespace {

constexpr const char* kPrompt = "(rehearsal) ";
constexpr std::array kEnding{SIGTERM, SIGHUP};
constexpr unsigned kGraceSeconds = 2;

volatile pid_t running = 0;  // for the signal handlers below
void kill_running(int) { ::kill(running, SIGKILL); }
void end_running(int) {
  ::kill(running, SIGHUP);  // shells ignore SIGTERM
  ::alarm(kGraceSeconds);
}

std::string name_of(const std::string& program) { return program.substr(program.rfind('/') + 1); }

void write(const std::string& path, const std::string& text) { std::ofstream{path} << text; }

// A start-up file that first reads the user's own one, so that the prompt can be extended.
std::string after(const std::string& file, const std::string& then) {
  return "[ -f \"" + file + "\" ] && . \"" + file + "\"\n" + then;
}
std::string prompt() { return std::string{"PS1=\""} + kPrompt + "$PS1\"\n"; }

std::string home() {
  const char* folder = std::getenv("HOME");
  return folder != nullptr ? folder : "/";
}

void prepare_zsh(RehearsedCommand& command, const std::string& folder) {
  const char* own = std::getenv("ZDOTDIR");
  const std::string real = own != nullptr ? own : home();
  write(folder + "/.zshenv", after(real + "/.zshenv", ""));
  write(folder + "/.zshrc", "ZDOTDIR=\"" + real + "\"\n" + after(real + "/.zshrc", prompt()));
  command.environment.push_back("ZDOTDIR=" + folder);
}

}  // namespace

RehearsedCommand RehearsedCommand::of(std::vector<std::string> words, const RehearsedCluster& cluster) {
  const std::string host = "unix://" + cluster.socket;
  RehearsedCommand out{
      std::move(words),
      {"DOCKER_HOST=" + host, "SKEIN_HOST=" + host, std::string{kRehearsalVariable} + "=" + cluster.identity}};
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view variable{*each};
    const bool elsewhere = variable.starts_with("DOCKER_") && !variable.starts_with("DOCKER_CONFIG=");
    if (!elsewhere && !variable.starts_with("SKEIN_HOST=") && !variable.starts_with(kRehearsalVariable))
      out.environment.emplace_back(variable);
  }
  return out;
}

RehearsedCommand RehearsedCommand::interactive(const std::string& shell, const RehearsedCluster& cluster,
                                               const std::string& folder) {
  RehearsedCommand out = of({shell}, cluster);
  const std::string name = name_of(shell);
  if (name == "bash") {
    write(folder + "/bashrc", after(home() + "/.bashrc", prompt()));
    out.words = {shell, "--rcfile", folder + "/bashrc", "-i"};
  } else if (name == "zsh") {
    prepare_zsh(out, folder);
  } else if (name == "fish") {
    out.words = {shell, "-C",
                 std::string{"functions -c fish_prompt skein_prompt; function fish_prompt; echo -n '"} + kPrompt +
                     "'; skein_prompt; end"};
  } else {
    std::erase_if(out.environment, [](const std::string& each) { return each.starts_with("PS1="); });
    out.environment.push_back(std::string{"PS1="} + kPrompt + "# ");
  }
  return out;
}

bool RehearsedCommand::is_client() const {
  const std::string name = words.empty() ? "" : name_of(words.front());
  return name == "docker" || name == "skein";
}

Result<pid_t> RehearsedCommand::start(int inherited) const {
  const pid_t child = start_program(words, environment, {{inherited, inherited}}, {SIGINT, kEnding[0], kEnding[1]});
  if (child < 0) return Refusal{Errc::not_found, "skein: " + words.front() + ": " + std::strerror(-child)};
  return child;
}

ChildSignals::ChildSignals(pid_t child) {
  running = child;
  ::signal(SIGINT, SIG_IGN);
  ::signal(SIGALRM, kill_running);
  for (const int each : kEnding) ::signal(each, end_running);
}

ChildSignals::~ChildSignals() {
  ::alarm(0);
  ::signal(SIGALRM, SIG_DFL);
  ::signal(SIGINT, SIG_DFL);
  for (const int each : kEnding) ::signal(each, SIG_DFL);
}

std::string daemon_named_by(const std::vector<std::string>& words) {
  constexpr std::array<std::string_view, 6> kWithValue{"--config",    "-l",        "--log-level",
                                                       "--tlscacert", "--tlscert", "--tlskey"};
  if (words.empty() || name_of(words.front()) != "docker") return "";
  for (std::size_t i = 1; i < words.size() && words[i].starts_with("-"); ++i) {
    const std::string& word = words[i];
    std::string next = i + 1 < words.size() ? words[i + 1] : "";
    if (word == "-H" || word == "--host") return next;
    if (word == "-c" || word == "--context") return "--context " + next;
    if (word.starts_with("--host=")) return word.substr(word.find('=') + 1);
    if (word.starts_with("--context=")) return "--context " + word.substr(word.find('=') + 1);
    if (word.starts_with("-H") || word.starts_with("-c")) return word.substr(word[2] == '=' ? 3 : 2);
    if (std::find(kWithValue.begin(), kWithValue.end(), word) != kWithValue.end()) ++i;
  }
  return "";
}

}  // namespace skein::cli
