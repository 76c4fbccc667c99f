#include "runtime/entry/haproxy_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <netinet/in.h>
#include <poll.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <sstream>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/domain/spec/route_labels.h"
#include "netmesh/plan/names.h"

namespace skein::entry {
namespace {

constexpr std::chrono::milliseconds kLoadPoll{5};
constexpr std::chrono::seconds kLoadTime{30};
constexpr int kEndTime_ms = 3000;
constexpr timeval kAnswerTime{5, 0};
constexpr off_t kLogBytesMax = 1 << 20;
constexpr int kRequestPipeBytes = 16 << 20, kPipeBytesOfUsers = 1 << 20;  // more needs CAP_SYS_RESOURCE
constexpr std::size_t kAccountBytes = 4096;
constexpr uid_t kNobody = 65534;
constexpr const char* kLogFile = "/haproxy.log";
constexpr const char* kProcessFile = "/process";
constexpr const char* kRequestPipe = "/requests";

Refusal failure(const std::string& what) { return {Errc::fault, what + ": " + std::generic_category().message(errno)}; }

// Debian's package makes the user haproxy.
std::pair<uid_t, gid_t> proxy_account() {
  passwd account{};
  passwd* found = nullptr;
  std::array<char, kAccountBytes> buffer{};
  ::getpwnam_r("haproxy", &account, buffer.data(), buffer.size(), &found);
  if (found == nullptr || account.pw_uid == 0) return {kNobody, kNobody};
  return {account.pw_uid, account.pw_gid};
}

template <class Address>
const sockaddr* as_socket_address(const Address& address) {
  return reinterpret_cast<const sockaddr*>(&address);
}

// Empty, with errno, if it fails.
UniqueFd listen_on(int family, std::uint16_t port) {
  UniqueFd fd{::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!fd) return fd;
  const int on = 1;
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (family == AF_INET6) ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  const sockaddr_in four{AF_INET, htons(port), {INADDR_ANY}, {}};
  const sockaddr_in6 six{AF_INET6, htons(port), 0, in6addr_any, 0};
  const int bound = family == AF_INET ? ::bind(fd.get(), as_socket_address(four), sizeof four)
                                      : ::bind(fd.get(), as_socket_address(six), sizeof six);
  if (bound == 0 && ::listen(fd.get(), SOMAXCONN) == 0) return fd;
  const int error = errno;
  fd.reset();
  errno = error;
  return fd;
}

Result<std::vector<UniqueFd>> web_sockets() {
  std::vector<UniqueFd> sockets;
  for (const int family : {AF_INET, AF_INET6}) {
    for (const std::uint16_t port : {route::kHttpPort, route::kHttpsPort}) {
      UniqueFd fd = listen_on(family, port);
      if (!fd && errno == EAFNOSUPPORT) return sockets;
      if (!fd) return failure(fmt::format("cannot listen on port {}", port));
      sockets.push_back(std::move(fd));
    }
  }
  return sockets;
}

// Copies of those that a running master has.
Result<std::vector<UniqueFd>> web_sockets_of(const ProcessName& master, bool has_ipv6) {
  const UniqueFd process = open_process(master);
  std::vector<UniqueFd> sockets;
  for (int fd = kFirstSocket; fd < kFirstSocket + web_socket_count(has_ipv6); ++fd)
    if (!sockets.emplace_back(static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), fd, 0))))
      return failure("cannot take the sockets of haproxy");
  return sockets;
}

bool make_folder(const std::string& path, uid_t user, gid_t group) {
  return (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) && ::chown(path.c_str(), user, group) == 0 &&
         ::chmod(path.c_str(), 0750) == 0;
}

bool is_in_namespace(const ProcessName& process, int network_namespace) {
  struct stat has = {};
  struct stat wanted = {};
  // If the namespace of a process cannot be read, it is not restarted for that.
  if (::stat(fmt::format("/proc/{}/ns/net", process.pid).c_str(), &has) != 0) return true;
  return ::fstat(network_namespace, &wanted) == 0 && has.st_ino == wanted.st_ino;
}

bool await_end(const ProcessName& process) {
  const UniqueFd fd = open_process(process);
  pollfd ended{fd.get(), POLLIN, 0};
  return !fd || ::poll(&ended, 1, kEndTime_ms) == 1;
}

}  // namespace

HaproxyProcess::HaproxyProcess(std::string exec_root, const Gate& gate)
    : exec_root_{std::move(exec_root)}, folder_{exec_root_ + "/entry"}, gate_{gate} {
  std::istringstream{read_text(folder_ + kProcessFile)} >> master_.pid >> master_.start_time >> has_ipv6_ >>
      logs_requests_ >> former_.pid >> former_.start_time;
}

// ---- commands ------------------------------------------------------------------------------------------------------

// The path goes through a descriptor, because that of a socket has at most 107 bytes.
Result<std::string> HaproxyProcess::ask_master(const std::string& command) const {
  const UniqueFd folder{::open(folder_.c_str(), O_PATH | O_CLOEXEC)};
  const UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{AF_UNIX, {}};
  fmt::format("/proc/self/fd/{}/run/master", folder.get()).copy(&address.sun_path[0], sizeof address.sun_path - 1);
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(fd.get(), SOL_SOCKET, option, &kAnswerTime, sizeof kAnswerTime);
  const std::string line = command + "\n";
  if (::connect(fd.get(), as_socket_address(address), sizeof address) != 0 ||
      ::send(fd.get(), line.data(), line.size(), MSG_NOSIGNAL) != std::ssize(line) ||
      ::shutdown(fd.get(), SHUT_WR) != 0)
    return failure("cannot reach haproxy");
  std::optional<std::string> answer = read_all(fd.get());
  if (!answer) return failure("haproxy does not answer");
  return *std::move(answer);
}

Result<std::string> HaproxyProcess::ask(std::uint64_t worker, const std::string& command) const {
  Result<std::string> answer = ask_master(fmt::format("@!{} {}", worker, command));
  if (answer && answer->empty()) return Refusal{Errc::fault, "haproxy does not answer"};
  return answer;
}

std::optional<Workers> HaproxyProcess::workers() const {
  const Result<std::string> answer = ask_master("show proc");
  return answer ? parse_workers(*answer) : std::nullopt;
}

// HAProxy has named the process, and must not be able to have another one killed.
void HaproxyProcess::kill_if_silent(std::uint64_t replaced_worker) const {
  const ProcessName worker = name_process(static_cast<pid_t>(replaced_worker));
  if (worker.alive() && ::getpgid(worker.pid) == master_.pid && !ask(replaced_worker, "show version"))
    signal_process(worker, SIGKILL);
}

void HaproxyProcess::limit_log() const {
  struct stat log = {};
  if (::stat((folder_ + kLogFile).c_str(), &log) == 0 && log.st_size > kLogBytesMax)
    std::ignore = ::truncate((folder_ + kLogFile).c_str(), 0);
}

// Open for writing, too, so that the pipe has no end.
UniqueFd HaproxyProcess::open_requests() const {
  UniqueFd pipe{::open((folder_ + kRequestPipe).c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC)};
  if (pipe && ::fcntl(pipe.get(), F_SETPIPE_SZ, kRequestPipeBytes) < 0)
    ::fcntl(pipe.get(), F_SETPIPE_SZ, kPipeBytesOfUsers);
  return pipe;
}

// ---- starting and reloading ----------------------------------------------------------------------------------------

Result<void> HaproxyProcess::write_files(const ProxyContent& content, gid_t group, std::uint64_t reloads) const {
  if (!make_folder(folder_ + "/load", 0, group)) return failure("cannot make " + folder_ + "/load");
  for (const auto& [name, text] : proxy_files(content, has_ipv6_, reloads)) {
    const std::string path = folder_ + "/" + name;
    const UniqueFd fd{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
    if (!fd || ::fchown(fd.get(), 0, group) != 0 || ::fchmod(fd.get(), 0640) != 0 || !write_all(fd.get(), text))
      return failure("cannot write " + path);
  }
  std::ignore = ::truncate((folder_ + kLogFile).c_str(), 0);  // for alerts()
  return {};
}

// An alert continues on indented lines.
Refusal HaproxyProcess::alerts() const {
  std::string text = read_text(folder_ + kLogFile);
  replace_text(text, "\n  ", " ");
  std::istringstream log{text};
  std::string last = "it has not begun to serve";
  for (std::string line; std::getline(log, line); last = line)
    if (line.starts_with("[ALERT]") && line.find("the sockets from the old") == line.npos)
      return {Errc::invalid, "haproxy: " + line.substr(std::min(line.find(" : ") + 3, line.size()))};
  return {Errc::fault, "haproxy: " + last};
}

// Version 3.2 lists a worker that is still reading its files.
Result<void> HaproxyProcess::await_worker(const std::optional<Workers>& before) const {
  const auto deadline = std::chrono::steady_clock::now() + kLoadTime;
  while (master_.alive() && std::chrono::steady_clock::now() < deadline && gate_.wait_for(kLoadPoll)) {
    const std::optional<Workers> now = workers();
    if (!now) continue;
    if (before && now->current == before->current) {
      if (now->reloads > before->reloads) return alerts();
    } else if (const Result<std::string> info = ask(now->current, "show info"); info && info->contains("\nPid: ")) {
      return {};
    }
  }
  return master_.alive() ? Refusal{Errc::fault, "haproxy does not answer"} : alerts();
}

// A master that has just reloaded may close the first connections.
bool HaproxyProcess::answers() const {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{kAnswerTime.tv_sec};
  while (!workers())
    if (!master_.alive() || std::chrono::steady_clock::now() >= deadline || !gate_.wait_for(kLoadPoll)) return false;
  return true;
}

Result<void> HaproxyProcess::start(const ProxyContent& content, int network_namespace) {
  const std::string haproxy = find_program("haproxy");
  const std::string setpriv = find_program("setpriv");
  if (haproxy.empty()) return Refusal{Errc::not_found, "haproxy is not installed; type: apt install haproxy"};
  if (setpriv.empty()) return Refusal{Errc::not_found, "setpriv is not installed; type: apt install util-linux"};
  const auto [user, group] = proxy_account();
  if (!make_folder(folder_, 0, group) || !make_folder(folder_ + "/run", user, group))
    return failure("cannot make " + folder_);
  ::mkfifo((folder_ + kRequestPipe).c_str(), 0600);
  const UniqueFd requests = open_requests();
  if (!requests) return failure("cannot make " + folder_ + kRequestPipe);
  const Result<std::vector<UniqueFd>> sockets = master_.alive() ? web_sockets_of(master_, has_ipv6_) : web_sockets();
  if (!sockets) return sockets.refusal();
  has_ipv6_ = sockets->size() > 2;
  if (Result<void> written = write_files(content, group, 0); !written) return written;
  const UniqueFd folder{::open(folder_.c_str(), O_PATH | O_CLOEXEC)};
  ProcessSpec spec;
  spec.folder = "/";  // HAProxy must be able to enter its working directory
  spec.oom_score_adj.clear();
  spec.argv = {setpriv,
               fmt::format("--reuid={}", user),
               fmt::format("--regid={}", group),
               "--clear-groups",
               "--no-new-privs",
               haproxy,
               "-W",
               "-f",
               fmt::format("{}{}", kFolderPath, kConfigFile),
               "-S",
               fmt::format("{}run/master", kFolderPath)};
  spec.output_path = folder_ + kLogFile;
  spec.outlives = true;
  spec.network_namespace = network_namespace;
  spec.passed_fds = {folder.get()};
  for (const UniqueFd& socket : *sockets) spec.passed_fds.push_back(socket.get());
  spec.passed_fds.push_back(requests.get());
  if (master_.alive()) former_ = master_;
  ::unlink((folder_ + "/run/master").c_str());  // else the former master would answer for the new one
  const Result<pid_t> pid = spawn(spec);
  if (!pid) return pid.refusal();
  master_ = name_process(*pid);
  master_.pid = *pid;
  is_child_ = true;
  logs_requests_ = true;
  const std::string noted =
      fmt::format("{} {} {:d} 1 {} {}\n", master_.pid, master_.start_time, has_ipv6_, former_.pid, former_.start_time);
  Result<void> started = replace_file(folder_ + kProcessFile, noted, Flush::none);
  if (started) started = await_worker(std::nullopt);
  if (!started && !gate_.is_closed()) terminate();
  return started;
}

Result<void> HaproxyProcess::reload(const ProxyContent& content) {
  const std::optional<Workers> before = workers();
  if (!before) return alerts();
  if (Result<void> written = write_files(content, proxy_account().second, before->reloads + 1); !written)
    return written;
  std::ignore = ask_master("reload");  // version 2.6 closes the connection without an answer
  return await_worker(before);
}

std::string HaproxyProcess::namespace_path(const ProxyContent& content) const {
  return exec_root_ + "/netns/" + mesh::overlay_space(content.settings.network_id());
}

Result<void> HaproxyProcess::load(const ProxyContent& content) {
  const UniqueFd space{::open(namespace_path(content).c_str(), O_RDONLY | O_CLOEXEC)};
  struct statfs kind = {};
  if (content.own_address.empty() || !space || ::fstatfs(space.get(), &kind) != 0 || kind.f_type != NSFS_MAGIC)
    return Refusal{Errc::unavailable, "this node is not on the ingress network yet"};
  const bool runs = master_.alive() && is_in_namespace(master_, space.get()) && answers();
  if (gate_.is_closed()) return Refusal{Errc::unavailable, "the daemon is stopping"};
  if (!runs) terminate();
  Result<void> loaded = runs && logs_requests_ ? reload(content) : start(content, space.get());
  if (loaded) signal_process(former_, SIGUSR1);             // it ends with its last connection
  if (!gate_.is_closed()) discard_path(folder_ + "/load");  // else it may still be read
  return loaded;
}

// ---- ending --------------------------------------------------------------------------------------------------------

// The workers are in the master's process group, and would keep the ports if only the master was killed.
void HaproxyProcess::terminate() {
  if (signal_process(former_, SIGTERM)) await_end(former_);
  const bool runs = signal_process(master_, SIGTERM);
  const bool hangs = runs && !await_end(master_);
  if (hangs || is_child_) ::kill(-master_.pid, SIGKILL);
  if (is_child_) wait_for(master_.pid);
  if (hangs) await_end(master_);
  master_ = {};
  is_child_ = false;
}

void HaproxyProcess::end() {
  terminate();
  discard_path(folder_);
}

}  // namespace skein::entry
