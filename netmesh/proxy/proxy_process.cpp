#include "netmesh/proxy/proxy_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <thread>

#include "events/base/files.h"
#include "netmesh/proxy/proxy_server.h"

namespace skein::mesh {
namespace {

constexpr std::chrono::milliseconds kFolderCheck{250};  // only while no daemon is connected
constexpr std::chrono::seconds kFirstDaemonWait{10};
constexpr std::chrono::seconds kLastAnswersWait{5};  // for forwarded DNS questions
constexpr int kEndChecks = 250;
constexpr std::chrono::milliseconds kEndCheckPause{20};

ino_t inode_at(const std::string& path) {
  struct stat about {};
  return ::stat(path.c_str(), &about) == 0 ? about.st_ino : 0;
}

bool is_readable(int socket, std::chrono::milliseconds within) {
  pollfd entry{socket, POLLIN, 0};
  return ::poll(&entry, 1, static_cast<int>(within.count())) > 0;
}

// It parses packets of containers and of other machines. Threads that start later inherit this.
bool drop_capabilities() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none{};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::syscall(SYS_capset, &header, none.data()) == 0;
}

class ProxyProcess {
 public:
  ProxyProcess(const ProxySettings& settings, UniqueFd listener, std::string program)
      : folder_{settings.folder},
        socket_path_{settings.folder + "/" + kProxySocket},
        folder_inode_{inode_at(folder_)},
        socket_inode_{inode_at(socket_path_)},
        program_{std::move(program)},
        listener_{std::move(listener)},
        server_{settings.resolv_conf} {}

  void run() {
    auto needed_until = std::chrono::steady_clock::now() + kFirstDaemonWait;
    while (has_folder() && inode_at(socket_path_) == socket_inode_) {
      if (is_readable(listener_.get(), kFolderCheck)) {
        if (!serve_daemon(accept_daemon(listener_.get()))) break;
        needed_until = {};
      } else if (server_.is_unused() && std::chrono::steady_clock::now() >= needed_until) {
        break;
      }
    }
    retire();
  }

 private:
  bool has_folder() const { return inode_at(folder_) == folder_inode_; }

  Result<void> greet(int daemon) const {
    ProxyMessage message;
    message.mutable_hello()->set_program(program_);
    if (auto sent = send_frame(daemon, message); !sent) return sent;
    if (auto sent = server_.send_all(daemon); !sent) return sent;
    message.set_sync(true);
    return send_frame(daemon, message);
  }

  // Until the daemon has gone. False: it has told this proxy to retire.
  bool serve_daemon(const UniqueFd& daemon) {
    if (!daemon || !greet(daemon.get())) return true;
    for (;;) {
      if (!is_readable(daemon.get(), std::chrono::milliseconds{-1})) continue;
      const auto frame = receive_frame(daemon.get());
      if (!frame) return true;
      if (frame->message.has_retire()) {
        server_.stop_listening();
        listener_.reset();
        return false;
      }
      if (!frame->message.has_sync()) {
        server_.take(*frame);
      } else if (!send_frame(daemon.get(), frame->message)) {
        return true;
      }
    }
  }

  void retire() {
    listener_.reset();
    server_.stop_listening();
    const auto last_answer = std::chrono::steady_clock::now() + kLastAnswersWait;
    while (has_folder() && (!server_.is_unused() || server_.connections() > 0)) {
      std::this_thread::sleep_for(kFolderCheck);
      if (std::chrono::steady_clock::now() >= last_answer) server_.close_resolvers();
    }
  }

  const std::string folder_, socket_path_;
  const ino_t folder_inode_, socket_inode_;
  const std::string program_;
  UniqueFd listener_;
  ProxyServer server_;
};

int failed_start(const std::string& why) {
  fmt::print(stderr, "{}\n", why);
  return 1;
}

int be_proxy(const ProxySettings& settings, UniqueFd started) {
  ::prctl(PR_SET_NAME, "skein-proxy");
  std::signal(SIGHUP, SIG_IGN);  // meant for the daemon
  ::mkdir(settings.folder.c_str(), 0700);
  const UniqueFd lock{::open(settings.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!lock || ::flock(lock.get(), LOCK_SH) != 0)
    return failed_start(fmt::format("{}: {}", settings.folder, std::strerror(errno)));
  auto listener = listen_as_proxy(settings.folder);
  if (!listener) return failed_start(listener.refusal().text);
  std::string program = proxy_program_id(settings.resolv_conf);
  if (!drop_capabilities()) return failed_start(fmt::format("cannot drop capabilities: {}", std::strerror(errno)));
  ProxyProcess process{settings, *std::move(listener), std::move(program)};
  if (::write(started.get(), "+", 1) != 1) return 1;
  started.reset();
  process.run();
  return 0;
}

}  // namespace

int run_proxy_process(const ProxySettings& settings) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed_start(std::strerror(errno));
  UniqueFd from_child{ends[0]}, to_parent{ends[1]};
  const pid_t child = ::fork();
  if (child < 0) return failed_start(std::strerror(errno));
  if (child == 0) return be_proxy(settings, std::move(to_parent));
  to_parent.reset();
  char sign = 0;
  return ::read(from_child.get(), &sign, 1) == 1 ? 0 : 1;
}

std::string proxy_program_id(const std::string& resolv_conf) {
  struct stat file {};
  ::stat("/proc/self/exe", &file);
  return fmt::format("{} {} {} {} {}", file.st_dev, file.st_ino, file.st_mtime, inode_at("/proc/thread-self/ns/net"),
                     resolv_conf);
}

void end_proxy_processes(const std::string& folder) {
  const UniqueFd lock{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!lock) return;
  discard_path(folder);
  for (int check = 0; check < kEndChecks && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0; ++check)
    std::this_thread::sleep_for(kEndCheckPause);
}

}  // namespace skein::mesh
