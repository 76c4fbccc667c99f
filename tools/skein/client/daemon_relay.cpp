#include "tools/skein/client/daemon_relay.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "tools/skein/client/daemon_link.h"
#include "tools/skein/client/no_answer.h"

namespace skein::cli {
namespace {

constexpr std::string_view kRelayScheme = "unix://";
constexpr std::string_view kCallsPreface = "PRI ";  // of HTTP/2

std::atomic<const DaemonRelay*> open_relay{nullptr};

// The control socket that belongs to a socket; empty: none is known.
std::string control_socket_beside(const std::string& host) {
  std::error_code unreadable;
  const std::filesystem::path path = std::filesystem::canonical(host.substr(kRelayScheme.size()), unreadable);
  const std::filesystem::path beside = path.parent_path() / "control.sock";
  return (path.filename() == "docker.sock" || path == beside) && std::filesystem::exists(beside, unreadable)
             ? beside.string()
             : "";
}

Refusal relay_fault() {
  return {Errc::fault, "Cannot connect: no local socket can be created: " + std::generic_category().message(errno),
          Detail::no_daemon};
}

}  // namespace

// Settings of Docker's client name a socket of the Engine API. Its group may differ from that of the control socket.
bool needs_relay(const DaemonAddress& address) {
  if (!address.host.starts_with(kRelayScheme)) return true;
  const std::string path = address.host.substr(kRelayScheme.size());
  const std::string control = control_socket_beside(address.host);
  if (control.empty()) return !address.chosen_by.empty();
  return ::access(control.c_str(), W_OK) != 0 && ::access(path.c_str(), W_OK) == 0;
}

Result<std::unique_ptr<DaemonRelay>> DaemonRelay::open(DaemonAddress address) {
  if (const Result<void> valid = check_address(address); !valid) return valid.refusal();
  std::unique_ptr<DaemonRelay> relay{new DaemonRelay{std::move(address)}};
  std::string folder = "/tmp/skein-relay-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return relay_fault();
  const std::string path = folder + "/socket";
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(name.sun_path, path.size());
  relay->listening_.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int fd = relay->listening_.get();
  if (::bind(fd, reinterpret_cast<sockaddr*>(&name), sizeof name) == 0 && ::listen(fd, SOMAXCONN) == 0)
    relay->place_.reset(::open(path.c_str(), O_PATH | O_CLOEXEC));
  const Refusal fault = relay_fault();
  ::unlink(path.c_str());
  ::rmdir(folder.c_str());
  if (!relay->place_) return fault;
  open_relay = relay.get();
  relay->await_client();
  return relay;
}

DaemonRelay::~DaemonRelay() {
  open_relay = nullptr;
  watcher_.close();
  stop_.signal();
  links_.close();
}

std::string DaemonRelay::host() const { return fmt::format("{}/proc/self/fd/{}", kRelayScheme, place_.get()); }

std::optional<Refusal> DaemonRelay::failure_at(const std::string& host) {
  const DaemonRelay* const relay = open_relay;
  if (relay == nullptr || host != relay->host()) return std::nullopt;
  const std::shared_ptr<const std::string> why = relay->failure_.get();
  const DaemonAddress& address = relay->address_;
  return Refusal{Errc::unavailable,
                 fmt::format("Cannot connect to the Skein daemon at {}{}: {}", address.host,
                             address.chosen_by.empty() ? "" : " (from " + address.chosen_by + ")",
                             why ? *why : "the connection has ended"),
                 Detail::no_daemon};
}

void DaemonRelay::await_client() {
  watcher_.when_readable(listening_.get(), [this] {
    const auto client = std::make_shared<UniqueFd>(::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (*client) links_.post([this, client] { serve(*client); });
    await_client();
  });
}

// ssh leads to a control socket, which takes both protocols.
void DaemonRelay::serve(const UniqueFd& client) {
  sigset_t broken_pipe;
  ::sigemptyset(&broken_pipe);
  ::sigaddset(&broken_pipe, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
  std::array<pollfd, 2> ends{{{client.get(), POLLIN, 0}, {stop_.fd(), POLLIN, 0}}};
  std::array<char, kCallsPreface.size()> first{};
  if (::poll(ends.data(), ends.size(), -1) <= 0 || ends[1].revents != 0) return;
  if (::recv(client.get(), first.data(), first.size(), MSG_PEEK) <= 0) return;
  const bool is_calls = std::string_view{first.data(), first.size()} == kCallsPreface;
  ::fcntl(client.get(), F_SETFL, O_NONBLOCK);
  const auto link = DaemonLink::open(address_, stop_.fd());
  Result<void> done = link ? Result<void>{} : link.refusal();
  if (done && is_calls && !address_.host.starts_with("ssh://")) done = (*link)->upgrade_to_calls();
  if (done) done = (*link)->pass(client.get(), client.get());
  if (!done) failure_.set(done.refusal().text);
}

Result<void> dial_stdio(const std::string& host) {
  const std::string control = control_socket_beside(host);
  const std::string target = control.empty() ? host : std::string{kRelayScheme} + control;
  const auto link = DaemonLink::open({target}, -1);
  if (!link) return no_answer_at(target);
  return (*link)->pass(STDIN_FILENO, STDOUT_FILENO);
}

}  // namespace skein::cli
