#include "runtime/wire/tcp_prober.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <optional>

#include "events/base/text.h"

namespace skein {
namespace {

struct ProbedAddress {
  sockaddr_storage bytes{};
  socklen_t size = 0;
};

// "10.0.0.1:2377" or "[fd00::1]:2377".
std::optional<ProbedAddress> parse(const std::string& text) {
  const auto colon = text.rfind(':');
  const auto port = colon == std::string::npos ? std::nullopt : parse_number<std::uint16_t>(text.substr(colon + 1));
  if (!port) return std::nullopt;
  ProbedAddress address;
  if (text.front() == '[') {
    auto& v6 = reinterpret_cast<sockaddr_in6&>(address.bytes);
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(*port);
    address.size = sizeof(v6);
    if (inet_pton(AF_INET6, text.substr(1, colon - 2).c_str(), &v6.sin6_addr) != 1) return std::nullopt;
  } else {
    auto& v4 = reinterpret_cast<sockaddr_in&>(address.bytes);
    v4.sin_family = AF_INET;
    v4.sin_port = htons(*port);
    address.size = sizeof(v4);
    if (inet_pton(AF_INET, text.substr(0, colon).c_str(), &v4.sin_addr) != 1) return std::nullopt;
  }
  return address;
}

class TcpProbe final : public MachineProbe {
 public:
  explicit TcpProbe(const std::string& addr) {
    const std::optional<ProbedAddress> to = parse(addr);
    if (!to) return;
    fd_ = ::socket(to->bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP);
    if (fd_ < 0) return;
    const linger reset{1, 0};  // close() sends a reset, so the connection leaves no state
    ::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    const int failed = ::connect(fd_, reinterpret_cast<const sockaddr*>(&to->bytes), to->size);
    answer_ = failed == 0 ? Answer::there : meaning_of(errno);
  }
  TcpProbe(const TcpProbe&) = delete;
  TcpProbe& operator=(const TcpProbe&) = delete;
  ~TcpProbe() override {
    if (fd_ >= 0) ::close(fd_);
  }

  Answer look() override {
    if (answer_ != Answer::none) return answer_;
    pollfd waits{fd_, POLLOUT, 0};
    if (::poll(&waits, 1, 0) <= 0) return Answer::none;
    int error = 0;
    socklen_t size = sizeof(error);
    ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
    // These errors come from a router, or from this kernel after a timeout: the machine has not answered.
    const bool silent = error == EHOSTUNREACH || error == ENETUNREACH || error == ETIMEDOUT;
    return silent ? Answer::none : answer_ = Answer::there;
  }

 private:
  static Answer meaning_of(int error) {
    if (error == EINPROGRESS) return Answer::none;
    return error == ECONNREFUSED ? Answer::there : Answer::not_asked;
  }

  int fd_ = -1;
  Answer answer_ = Answer::not_asked;
};

}  // namespace

std::unique_ptr<MachineProbe> TcpProber::ask(const std::string& addr) { return std::make_unique<TcpProbe>(addr); }

}  // namespace skein
