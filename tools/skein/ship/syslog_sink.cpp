// Sends events as syslog messages of the facility "log audit": to this machine's daemon, or to another by TCP or UDP.
//
//   syslog:[SOCKET]            this machine's daemon, by default /dev/log
//   syslog+tcp://HOST:PORT     RFC 5424, framed by length (RFC 6587)
//   syslog+udp://HOST:PORT     RFC 5424; lost messages are not noticed
// Syslog has no acknowledgements. With TCP, events count as sent when the other machine has acknowledged their bytes.
#include <fmt/format.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <thread>

#include "events/base/unique_fd.h"
#include "tools/skein/ship/event_sink.h"

namespace skein::cli {
namespace {

constexpr int kPriority = 13 * 8 + 6;  // log audit, informational
constexpr std::chrono::seconds kTakenWithin{10};

struct SyslogTarget {
  enum class Way : unsigned char { local, tcp, udp } way = Way::local;
  std::string host, port;  // for `local`, host is the path of the socket
};

std::string own_hostname() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "-";
}

// With microseconds, the highest precision that RFC 5424 allows.
std::string short_time(const EventLine& event) {
  const Json& line = event.json.contains("data") ? event.json["data"] : event.json;
  const std::string time = line.value("time", "-");
  return time.size() == 30 ? time.substr(0, 26) + "Z" : time;
}

Result<UniqueFd> connected_to(const SyslogTarget& target) {
  const auto trouble = [&](const std::string& why) {
    return Refusal{Errc::unavailable, fmt::format("syslog at {}: {}", target.host, why)};
  };
  if (target.way == SyslogTarget::Way::local) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    target.host.copy(address.sun_path, sizeof address.sun_path - 1);
    UniqueFd fd{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return fd;
    return trouble(std::strerror(errno));
  }
  addrinfo hints{}, *list = nullptr;
  hints.ai_socktype = target.way == SyslogTarget::Way::tcp ? SOCK_STREAM : SOCK_DGRAM;
  if (const int error = ::getaddrinfo(target.host.c_str(), target.port.c_str(), &hints, &list); error != 0)
    return trouble(::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned{list, ::freeaddrinfo};
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    UniqueFd fd{::socket(each->ai_family, each->ai_socktype | SOCK_CLOEXEC, each->ai_protocol)};
    if (fd && ::connect(fd.get(), each->ai_addr, each->ai_addrlen) == 0) return fd;
  }
  return trouble(std::strerror(errno));
}

class SyslogSink final : public EventSink {
 public:
  explicit SyslogSink(SyslogTarget target) : target_{std::move(target)} {}

  Result<void> send(const EventLines& events) override {
    if (auto ready = connect(); !ready) return ready;
    for (const EventLine& event : events)
      if (!write(message(event))) return lost();
    return target_.way != SyslogTarget::Way::tcp || has_taken() ? Result<void>{} : lost();
  }

 private:
  Result<void> connect() {
    pollfd entry{fd_.get(), POLLRDHUP, 0};
    if (fd_ && ::poll(&entry, 1, 0) == 0) return {};
    if (target_.way == SyslogTarget::Way::tcp && (entry.revents & POLLERR) != 0) return lost();
    auto fd = connected_to(target_);
    if (!fd) return fd.refusal();
    fd_ = std::move(*fd);
    return {};
  }
  std::string message(const EventLine& event) const {
    if (target_.way == SyslogTarget::Way::local) return fmt::format("<{}>skein: {}", kPriority, event.text);
    const std::string text =
        fmt::format("<{}>1 {} {} skein - - - {}", kPriority, short_time(event), hostname_, event.text);
    return target_.way == SyslogTarget::Way::tcp ? fmt::format("{} {}", text.size(), text) : text;
  }
  bool write(std::string_view bytes) const {
    while (!bytes.empty()) {
      const auto count = ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
  }
  // True: this machine's send queue is empty, so the other one has acknowledged everything.
  bool has_taken() const {
    const auto until = std::chrono::steady_clock::now() + kTakenWithin;
    int queued = 1;
    while (::ioctl(fd_.get(), SIOCOUTQ, &queued) == 0 && queued > 0 && std::chrono::steady_clock::now() < until)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    pollfd entry{fd_.get(), POLLRDHUP, 0};
    return queued == 0 && ::poll(&entry, 1, 0) == 0;
  }
  Refusal lost() {
    const int error = errno;
    fd_.reset();
    if (target_.way == SyslogTarget::Way::tcp)
      return {Errc::unavailable,
              fmt::format("syslog at {}: the connection has failed; events that it had not read may be lost",
                          target_.host)};
    return {error == EMSGSIZE ? Errc::exhausted : Errc::unavailable,
            fmt::format("syslog at {}: {}", target_.host, std::strerror(error))};
  }

  const SyslogTarget target_;
  const std::string hostname_ = own_hostname();
  UniqueFd fd_;
};

}  // namespace

Result<std::unique_ptr<EventSink>> syslog_sink(const SinkOptions& options) {
  const std::string& to = options.destination;
  SyslogTarget target;
  if (to.starts_with("syslog:")) {
    const std::string path = to.substr(std::string_view{"syslog:"}.size());
    target.host = path.empty() ? "/dev/log" : path;
    return std::unique_ptr<EventSink>{std::make_unique<SyslogSink>(target)};
  }
  constexpr std::string_view kTcp = "syslog+tcp://", kUdp = "syslog+udp://";
  const std::size_t colon = to.rfind(':');
  if ((!to.starts_with(kTcp) && !to.starts_with(kUdp)) || colon < kTcp.size() || colon + 1 == to.size())
    return Refusal{Errc::invalid, to + " is not a destination: use syslog:, syslog+tcp://HOST:PORT or syslog+udp://"};
  target.way = to.starts_with(kTcp) ? SyslogTarget::Way::tcp : SyslogTarget::Way::udp;
  target.host = to.substr(kTcp.size(), colon - kTcp.size());
  target.port = to.substr(colon + 1);
  if (target.host.starts_with('[') && target.host.ends_with(']'))
    target.host = target.host.substr(1, target.host.size() - 2);
  return std::unique_ptr<EventSink>{std::make_unique<SyslogSink>(target)};
}

}  // namespace skein::cli
