#include "runtime/control/control_listener.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <utility>

namespace skein {
namespace {

constexpr std::string_view kHttp2 = "PRI ";
constexpr std::size_t kSilentMax = 512;
constexpr std::chrono::seconds kControlPatience{10};

Refusal trouble(const std::string& path, std::string_view why) {
  return {Errc::fault, fmt::format("control socket {}: {}", path, why)};
}
Refusal trouble(const std::string& path) { return trouble(path, std::strerror(errno)); }

Result<sockaddr_un> control_address_of(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) return trouble(path, "the path must have 1 to 107 bytes");
  std::memcpy(address.sun_path, path.data(), path.size());
  return address;
}

bool somebody_listens(const sockaddr_un& address) {
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool answered = ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return answered;
}

Result<void> clear_the_way(const std::string& path, const sockaddr_un& address) {
  std::error_code error;
  const auto parent = std::filesystem::path{path}.parent_path();
  if (!parent.empty()) std::filesystem::create_directories(parent, error);
  if (error) return trouble(path, error.message());
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0) return {};
  if (!S_ISSOCK(info.st_mode)) return trouble(path, "the path exists and is not a socket");
  if (somebody_listens(address)) return trouble(path, "another program listens on it");
  if (::unlink(path.c_str()) != 0) return trouble(path);
  return {};
}

Result<int> listen_at(const std::string& path) {
  const auto address = control_address_of(path);
  if (!address) return address.refusal();
  if (auto clear = clear_the_way(path, *address); !clear) return clear.refusal();
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return trouble(path);
  // Nobody can connect between bind and listen, so nobody sees the file with other rights.
  if (::bind(fd, reinterpret_cast<const sockaddr*>(&*address), sizeof *address) == 0 &&
      ::chmod(path.c_str(), 0600) == 0 && ::listen(fd, SOMAXCONN) == 0)
    return fd;
  const Refusal refusal = trouble(path);
  ::close(fd);
  return refusal;
}

}  // namespace

Result<std::unique_ptr<ControlListener>> ControlListener::open(Options options) {
  const auto listening = listen_at(options.path);
  if (!listening) return listening.refusal();
  const auto sort = [options](std::string_view first) -> PeekingListener::Take {
    if (first.size() < kHttp2.size() && kHttp2.starts_with(first)) return nullptr;
    return [&server = first.starts_with(kHttp2) ? options.grpc : options.http](UniqueFd client) {
      server(client.release());
    };
  };
  const auto displaced = [refuse = std::move(options.refuse)](UniqueFd client) {
    refuse(client.release(), fmt::format("too many idle connections: at most {} at once", kSilentMax));
  };
  auto listener = PeekingListener::start(UniqueFd{*listening},
                                         {options.path, sort, displaced, kControlPatience, kSilentMax, kSilentMax});
  if (!listener) return trouble(options.path, listener.refusal().text);
  return std::unique_ptr<ControlListener>{new ControlListener{std::move(options.path), *std::move(listener)}};
}

void ControlListener::stop() {
  if (!listener_) return;
  ::unlink(path_.c_str());  // while it still listens: no other daemon has taken the path over
  listener_.reset();
}

ControlListener::~ControlListener() { stop(); }

}  // namespace skein
