#include "runtime/containers/exec_table.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <fstream>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "runtime/containers/oci/exec_process.h"
#include "runtime/containers/random_hex.h"
#include "runtime/input/json_text.h"

namespace skein {

struct ExecTable::Exec {
  ExecState state;
  bool claimed = false;           // somebody starts it, or has
  UniqueFd terminal;              // to resize it by
  TerminalSize wanted;            // asked for before there was a terminal
  std::string path;               // path.json, path.pid and path.sock are its files in crun's folder, until it ends
  Time deadline = Time::max();    // when it is forgotten
  std::size_t waiting_bytes = 0;  // 0: it does not wait for its start
};

// What only the start needs: the process's ends of the streams, and where its terminal is to be sent.
struct ExecTable::Start {
  UniqueFd in, out, err;
  UniqueFd listening, directory;
  std::string console_socket;
};

namespace {

constexpr std::chrono::seconds kKeptAfterKill{10};
constexpr int kKilled = 137;
constexpr int kTerminalTimeoutMs = 10'000;
constexpr std::chrono::seconds kEndTimeout{10};

Refusal exec_fault(const std::string& what) { return {Errc::fault, what + ": " + ::strerror(errno)}; }

// `ours` does not block; `theirs` is an ordinary end.
Result<void> make_pipe(UniqueFd& ours, UniqueFd& theirs, bool we_read) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return exec_fault("cannot create a pipe for exec");
  ours.reset(ends[we_read ? 0 : 1]);
  theirs.reset(ends[we_read ? 1 : 0]);
  ::fcntl(ours.get(), F_SETFL, O_NONBLOCK);
  return {};
}

Result<void> write_secretly(const std::string& path, const std::string& text) {
  const UniqueFd fd{::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (fd && ::write(fd.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size())) return {};
  return exec_fault("cannot write " + path);
}

Result<nlohmann::json> process_of(const Container& container, const ExecRequest& request, TerminalSize size) {
  auto config = json_or_null(read_text(container.dir + "/config.json"), kStoredJson);
  if (!config.is_object()) return Refusal{Errc::fault, "cannot read " + container.dir + "/config.json"};
  return exec_process_of(std::move(config["process"]), request, size, container);
}

Result<UniqueFd> listen_on(const std::string& path) {
  UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (fd && ::bind(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && ::listen(fd.get(), 1) == 0)
    return fd;
  return exec_fault("cannot create a socket for the terminal");
}

UniqueFd receive_descriptor(int socket) {
  std::array<char, 256> text{};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  iovec data{text.data(), text.size()};
  msghdr message{};
  message.msg_iov = &data, message.msg_iovlen = 1;
  message.msg_control = control.data(), message.msg_controllen = control.size();
  if (::recvmsg(socket, &message, MSG_CMSG_CLOEXEC) < 0) return {};
  const cmsghdr* header = CMSG_FIRSTHDR(&message);
  if (header == nullptr || header->cmsg_type != SCM_RIGHTS) return {};
  int fd = -1;
  std::memcpy(&fd, CMSG_DATA(header), sizeof fd);
  return UniqueFd{fd};
}

// About the memory that an exec takes.
std::size_t bytes_of(const ExecRequest& request) {
  std::size_t bytes = 1024 + request.user.size() + request.working_dir.size() + request.detach_keys.size();
  for (const auto* texts : {&request.argv, &request.env})
    for (const std::string& text : *texts) bytes += sizeof(std::string) + text.size();
  return bytes;
}

UniqueFd copy_of(const UniqueFd& fd) { return UniqueFd{::fcntl(fd.get(), F_DUPFD_CLOEXEC, 3)}; }

}  // namespace

void resize_terminal(int fd, TerminalSize size) {
  if (size.rows == 0 || size.columns == 0) return;
  const winsize wanted{.ws_row = size.rows, .ws_col = size.columns, .ws_xpixel = 0, .ws_ypixel = 0};
  ::ioctl(fd, TIOCSWINSZ, &wanted);
}

Result<std::string> ExecTable::make(const std::string& container_id, ExecRequest request) {
  auto exec = std::make_shared<Exec>();
  exec->waiting_bytes = bytes_of(request);
  exec->state = {.id = random_hex(64), .container_id = container_id, .request = std::move(request), .exit_code = {}};
  const MutexLock lock{mutex_};
  forget_old();
  if (const auto found = by_container_.find(container_id);
      found != by_container_.end() && found->second.waiting >= limits_.waiting)
    return Refusal{Errc::exhausted,
                   fmt::format("a container may have at most {} execs that have not been started", limits_.waiting)};
  if (waiting_bytes_ + exec->waiting_bytes > limits_.waiting_bytes)
    return Refusal{Errc::exhausted, fmt::format("execs that have not been started may take at most {} MiB on a node",
                                                limits_.waiting_bytes >> 20)};
  OfContainer& of_container = by_container_[container_id];
  of_container.ids.insert(exec->state.id);
  ++of_container.waiting;
  waiting_bytes_ += exec->waiting_bytes;
  set_deadline(*exec, std::chrono::steady_clock::now() + limits_.wait);
  return (execs_[exec->state.id] = exec)->state.id;
}

void ExecTable::stop_waiting(Exec& exec) {
  if (exec.waiting_bytes == 0) return;
  waiting_bytes_ -= std::exchange(exec.waiting_bytes, 0);
  --by_container_.at(exec.state.container_id).waiting;
}

void ExecTable::set_deadline(Exec& exec, Time deadline) {
  deadlines_.erase({exec.deadline, exec.state.id});
  exec.deadline = deadline;
  if (deadline != Time::max()) deadlines_.emplace(deadline, exec.state.id);
}

void ExecTable::forget_old() {
  const Time now = std::chrono::steady_clock::now();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const ExecPtr exec = execs_.extract(deadlines_.begin()->second).mapped();
    deadlines_.erase(deadlines_.begin());
    stop_waiting(*exec);
    const auto of_container = by_container_.find(exec->state.container_id);
    of_container->second.ids.erase(exec->state.id);
    if (of_container->second.ids.empty()) by_container_.erase(of_container);
  }
}

void ExecTable::forget_container(const std::string& container_id) {
  const MutexLock lock{mutex_};
  const auto found = by_container_.find(container_id);
  if (found == by_container_.end()) return;
  const Time now = std::chrono::steady_clock::now();
  for (const std::string& id : found->second.ids) {
    Exec& exec = *execs_.at(id);
    const bool was_killed = exec.claimed && exec.state.exit_code.value_or(kKilled) == kKilled;
    set_deadline(exec, std::min<Time>(exec.deadline, was_killed ? now + kKeptAfterKill : now));
  }
  forget_old();
}

std::vector<std::string> ExecTable::ids(const std::string& container_id) const {
  const MutexLock lock{mutex_};
  std::vector<std::string> open;
  if (const auto found = by_container_.find(container_id); found != by_container_.end())
    for (const std::string& id : found->second.ids)
      if (const auto exec = find(id); exec && !(*exec)->state.exit_code) open.push_back(id);
  return open;
}

Result<ExecTable::ExecPtr> ExecTable::find(const std::string& id) const {
  const auto found = execs_.find(id);
  if (found == execs_.end() || found->second->deadline <= std::chrono::steady_clock::now())
    return Refusal{Errc::not_found, "No such exec instance: " + id};
  return found->second;
}

Result<void> ExecTable::claim(Exec& exec) {
  if (exec.state.exit_code) return Refusal{Errc::conflict, "Error: Exec command " + exec.state.id + " has already run"};
  if (exec.claimed) return Refusal{Errc::conflict, "Error: Exec command " + exec.state.id + " is already running"};
  exec.claimed = true;
  stop_waiting(exec);
  set_deadline(exec, Time::max());
  return {};
}

Result<ProcessStreams> ExecTable::start(const std::string& id, const Container& container, bool attached,
                                        TerminalSize size) {
  ExecPtr exec;
  {
    const MutexLock lock{mutex_};
    const auto found = find(id);
    if (!found) return found.refusal();
    exec = *found;
    if (auto claimed = claim(*exec); !claimed) return claimed.refusal();
  }
  auto streams = begin(exec, container, attached, size);
  if (!streams) ended(exec, refused_exit_code(streams.refusal()));
  return streams;
}

Result<void> ExecTable::prepare(const Exec& exec, const std::string& dir, Start& start, ProcessStreams& streams) {
  const auto& request = exec.state.request;
  if (!request.tty) {
    if (request.in) {
      if (auto made = make_pipe(streams.input, start.in, false); !made) return made;
    }
    if (auto made = make_pipe(streams.output, start.out, true); !made) return made;
    return make_pipe(streams.error, start.err, true);
  }
  start.directory.reset(::open(dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const auto name = exec.path.substr(dir.size()) + ".sock";
  auto listening = listen_on("/proc/self/fd/" + std::to_string(start.directory.get()) + name);
  if (!listening) return listening.refusal();
  start.listening = std::move(*listening);
  start.console_socket = "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(start.directory.get()) + name;
  return {};
}

Result<ProcessStreams> ExecTable::begin(const ExecPtr& exec, const Container& container, bool attached,
                                        TerminalSize size) {
  const std::string folder = crun_.folder(container.record.id);
  exec->path = folder + "/exec-" + exec->state.id.substr(0, 16);
  ExecRequest request = exec->state.request;
  request.tty = request.tty && attached;  // a terminal that nobody reads would stop whoever writes to it
  const auto process = process_of(container, request, size);
  if (!process) return process.refusal();
  if (auto written =
          write_secretly(exec->path + ".json", process->dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
      !written)
    return written.refusal();
  Start start;
  ProcessStreams streams;
  if (attached) {
    if (auto ready = prepare(*exec, folder, start, streams); !ready) return ready.refusal();
  }
  const auto crun = crun_.exec({.id = container.record.id,
                                .process_file = exec->path + ".json",
                                .pid_file = exec->path + ".pid",
                                .console_socket = start.console_socket,
                                .in_fd = start.in.get(),
                                .out_fd = start.out.get(),
                                .err_fd = start.err.get(),
                                .oom_score_adj = container.record.task->spec().container().oom_score_adj(),
                                .outlives = true});
  if (!crun) return crun.refusal();
  {
    const MutexLock lock{mutex_};
    exec->state.running = true;
  }
  streams.ended = open_process(name_process(*crun));
  const Result<void> taken = request.tty ? take_terminal(*exec, start, streams) : Result<void>{};
  if (request.tty) end_real_time(*crun);  // before it is waited for, which frees the pid
  watcher_.watch_child(*crun, [this, exec, pid = *crun] { ended(exec, wait_for(pid)); });
  if (!taken) return taken.refusal();
  return streams;
}

Result<void> ExecTable::take_terminal(Exec& exec, Start& start, ProcessStreams& streams) {
  std::array<pollfd, 2> waiting{{{start.listening.get(), POLLIN, 0}, {streams.ended.get(), POLLIN, 0}}};
  ::poll(waiting.data(), waiting.size(), kTerminalTimeoutMs);
  const UniqueFd connected{waiting[0].revents != 0 ? ::accept4(start.listening.get(), nullptr, nullptr, SOCK_CLOEXEC)
                                                   : -1};
  auto terminal = connected ? receive_descriptor(connected.get()) : UniqueFd{};
  if (!terminal) return Refusal{Errc::fault, "the runtime did not provide a terminal for the process"};
  ::fcntl(terminal.get(), F_SETFL, ::fcntl(terminal.get(), F_GETFL) | O_NONBLOCK);
  streams.input = copy_of(terminal);
  streams.output = copy_of(terminal);
  const MutexLock lock{mutex_};
  resize_terminal(terminal.get(), exec.wanted);
  exec.terminal = std::move(terminal);
  return {};
}

void ExecTable::ended(const ExecPtr& exec, int code) {
  ExecState state;
  {
    const MutexLock lock{mutex_};
    if (exec->state.exit_code) return;
    exec->state.running = false;
    exec->state.exit_code = code;
    exec->terminal.reset();
    if (exec->deadline == Time::max()) set_deadline(*exec, std::chrono::steady_clock::now() + limits_.kept);
    std::ifstream{exec->path + ".pid"} >> exec->state.pid;
    for (const char* suffix : {".json", ".pid", ".sock"}) ::unlink((exec->path + suffix).c_str());
    changed_.notify_all();
    state = exec->state;
  }
  on_end_(state);
}

void ExecTable::on_end(LiveContainers::OnExecEnd told) { on_end_.set(std::move(told)); }

void ExecTable::wait(const std::string& id) const {
  const MutexLock lock{mutex_};
  const auto found = find(id);
  if (!found) return;
  const Time deadline = std::chrono::steady_clock::now() + kEndTimeout;
  while (!(*found)->state.exit_code)
    if (!changed_.wait_until(mutex_, deadline)) return;
}

Result<void> ExecTable::resize(const std::string& id, TerminalSize size) {
  const MutexLock lock{mutex_};
  const auto found = find(id);
  if (!found) return found.refusal();
  Exec& exec = **found;
  if (!exec.state.request.tty || exec.state.exit_code)
    return Refusal{Errc::conflict, "the exec process has no terminal or has ended"};
  exec.wanted = size;  // clients ask while the process still starts
  if (exec.terminal) resize_terminal(exec.terminal.get(), size);
  return {};
}

Result<ExecState> ExecTable::state(const std::string& id) const {
  const MutexLock lock{mutex_};
  const auto found = find(id);
  if (!found) return found.refusal();
  ExecState state = (*found)->state;
  if (state.running) std::ifstream{(*found)->path + ".pid"} >> state.pid;
  return state;
}

}  // namespace skein
