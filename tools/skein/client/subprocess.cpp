#include "tools/skein/client/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

extern char** environ;

namespace skein::cli {
namespace {

UniqueFd memory_file() { return UniqueFd{::memfd_create("skein", MFD_CLOEXEC)}; }

std::string content_of(int fd) {
  std::string out;
  std::array<char, 16384> piece{};
  for (off_t at = 0;;) {
    const ssize_t size = ::pread(fd, piece.data(), piece.size(), at);
    if (size <= 0) return out;
    out.append(piece.data(), static_cast<std::size_t>(size));
    at += size;
  }
}

std::vector<char*> words_for_spawn(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));  // spawn does not write
  out.push_back(nullptr);
  return out;
}

// Debian's packages of programs that not every computer has.
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kPackages{{{"ssh", "openssh-client"},
                                                                                  {"scp", "openssh-client"},
                                                                                  {"ssh-keygen", "openssh-client"},
                                                                                  {"sshpass", "sshpass"},
                                                                                  {"rsync", "rsync"},
                                                                                  {"sshfs", "sshfs"},
                                                                                  {"fusermount3", "fuse3"}}};

Refusal cannot_run(const std::string& program, int code) {
  const auto known = std::ranges::find(kPackages, program, &std::pair<std::string_view, std::string_view>::first);
  if (code == ENOENT && known != kPackages.end())
    return {Errc::not_found, program + " is not installed; type: apt install " + std::string{known->second}};
  return {Errc::not_found, "cannot run " + program + ": " + std::strerror(code)};
}

Result<pid_t> start_subprocess(const Subprocess& program, const std::vector<std::pair<int, int>>& files) {
  std::vector<std::string> environment = program.variables;
  for (char** each = environ; *each != nullptr; ++each) environment.emplace_back(*each);
  const pid_t child = start_program(program.words, environment, files);
  if (child < 0) return cannot_run(program.words.front(), -child);
  return child;
}

// False: it did not end in time, and has been killed.
bool wait_for_end(pid_t child, std::chrono::milliseconds limit, const std::function<void()>& each_second) {
  using std::chrono::milliseconds;
  const UniqueFd handle{static_cast<int>(::syscall(SYS_pidfd_open, child, 0))};
  if (!handle) return true;  // before Linux 5.3: the caller waits without a limit
  pollfd end{handle.get(), POLLIN, 0};
  const auto until = std::chrono::steady_clock::now() + limit;
  for (;;) {
    const auto left = std::chrono::duration_cast<milliseconds>(until - std::chrono::steady_clock::now());
    if (left <= milliseconds{0}) break;
    const int ready = ::poll(&end, 1, static_cast<int>(std::min(left, milliseconds{1000}).count()));
    if (ready > 0) return true;
    if (ready < 0 && errno != EINTR) break;
    if (ready == 0) each_second();
  }
  ::kill(child, SIGKILL);
  return false;
}

// The program has read its file as far as this process sees it: both have the same position in it.
int percent_read(int fd) {
  struct stat about {};
  const off_t at = ::lseek(fd, 0, SEEK_CUR);
  return ::fstat(fd, &about) != 0 || about.st_size == 0 || at < 0 ? -1 : static_cast<int>(at * 100 / about.st_size);
}

std::function<void(const std::string&)>& program_display() {
  static std::function<void(const std::string&)> display;
  return display;
}

void show_program(const Subprocess& program, const Ended& ended) {
  if (!program_display()) return;
  std::string line = "+";
  for (const std::string& word : program.words) line += " " + word;
  program_display()(line + "\n" + ended.err + "status " + std::to_string(ended.code));
}

}  // namespace

pid_t start_program(const std::vector<std::string>& words, const std::vector<std::string>& environment,
                    const std::vector<std::pair<int, int>>& files, const std::vector<int>& restored) {
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  for (const auto& [ours, its] : files) ::posix_spawn_file_actions_adddup2(&actions, ours, its);
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int each : restored) ::sigaddset(&signals, each);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, words.front().c_str(), &actions, &attributes, words_for_spawn(words).data(),
                                   words_for_spawn(environment).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  return error == 0 ? child : -error;
}

void show_programs(std::function<void(const std::string& line)> show) { program_display() = std::move(show); }

Result<Ended> run(const Subprocess& program) {
  const UniqueFd in =
      program.input_file.empty() ? memory_file() : UniqueFd{::open(program.input_file.c_str(), O_RDONLY | O_CLOEXEC)};
  const UniqueFd out = memory_file(), err = memory_file();
  if (!in) return Refusal{Errc::fault, "cannot read " + program.input_file + ": " + std::strerror(errno)};
  if (!out || !err ||
      (program.input_file.empty() && (!write_all(in.get(), program.input) || ::lseek(in.get(), 0, SEEK_SET) != 0)))
    return Refusal{Errc::fault, std::string{"no memory for running "} + program.words.front()};
  const auto child = start_subprocess(program, {{in.get(), 0}, {out.get(), 1}, {err.get(), 2}});
  if (!child) return child.refusal();
  const auto began = std::chrono::steady_clock::now();
  const auto report = [&] {
    if (!program.progress) return;
    const auto lasted = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - began);
    program.progress(
        {lasted, program.input_file.empty() ? -1 : percent_read(in.get()), last_line(content_of(err.get()))});
  };
  Ended ended;
  ended.in_time = wait_for_end(*child, program.limit, report);
  ended.code = wait_for(*child);
  ended.out = content_of(out.get());
  ended.err = content_of(err.get());
  show_program(program, ended);
  return ended;
}

Result<int> run_on_terminal(const Subprocess& program) {
  const auto child = start_subprocess(program, {});
  if (!child) return child.refusal();
  return wait_for(*child);
}

std::string Ended::cause() const {
  if (std::string said = last_line(err); !said.empty()) return said;
  return code == 128 + SIGINT ? "it was interrupted" : "it ended with status " + std::to_string(code);
}

std::string last_line(const std::string& text) {
  const std::size_t end = text.find_last_not_of(" \r\n\t");
  if (end == std::string::npos) return {};
  const std::size_t begin = text.find_last_of('\n', end);
  return text.substr(begin + 1, end - begin);
}

}  // namespace skein::cli
