#include "runtime/wire/enroll/manager_path.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "events/base/host_addresses.h"
#include "events/base/text.h"
#include "events/base/unique_fd.h"
#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

using PathAnswer = ManagerPath::Answer;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kAnswerWithin{3000};
constexpr milliseconds kStalls{2500};

void split(const std::string& addr, ManagerPath& path) {
  const auto colon = addr.rfind(':');
  path.host = addr.substr(0, colon);
  path.port = colon == std::string::npos ? "" : addr.substr(colon + 1);
  if (path.host.starts_with('[') && path.host.ends_with(']')) path.host = path.host.substr(1, path.host.size() - 2);
}

HostAddresses resolve(ManagerPath& path) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(path.host.c_str(), path.port.c_str(), &wanted, &found);
  HostAddresses addresses{error == 0 ? found : nullptr};
  if (error != 0) {
    path.answer = PathAnswer::unknown_name;
    path.detail = ::gai_strerror(error);
    return addresses;
  }
  char text[NI_MAXHOST];
  if (::getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
    path.address = text;
  return addresses;
}

// 0, or an errno.
int connect_to(const addrinfo& to) {
  const UniqueFd socket{::socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket) return errno;
  const linger reset{1, 0};  // no state stays behind
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  if (::connect(socket.get(), to.ai_addr, to.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  pollfd entry{socket.get(), POLLOUT, 0};
  if (::poll(&entry, 1, static_cast<int>(kAnswerWithin.count())) <= 0) return ETIMEDOUT;
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

PathAnswer meaning_of(int error) {
  if (error == ECONNREFUSED) return PathAnswer::refused;
  return error == ETIMEDOUT ? PathAnswer::silent : PathAnswer::unreachable;
}

std::optional<std::chrono::nanoseconds> ahead(const grpc::ClientContext& context, WallTime asked, WallTime answered) {
  const auto& said = context.GetServerInitialMetadata();
  const auto found = said.find(kClockKey);
  if (found == said.end()) return std::nullopt;
  const auto theirs = parse_number<std::int64_t>({found->second.data(), found->second.size()});
  if (!theirs) return std::nullopt;
  if (*theirs > answered.ns) return std::chrono::nanoseconds{*theirs - answered.ns};
  return std::chrono::nanoseconds{std::min(*theirs - asked.ns, std::int64_t{0})};
}

void greet(const std::string& addr, const Clock& clock, ManagerPath& path) {
  const auto stub = wire::Enroll::NewStub(open_channel(addr, kAnyManager, trusting_tls()));
  grpc::ClientContext context;
  say_versions(context);
  context.set_deadline(std::chrono::system_clock::now() + kAnswerWithin);
  wire::TrustReply reply;
  const auto began = steady_clock::now();
  const WallTime asked = clock.now();
  const grpc::Status status = stub->Trust(&context, wire::TrustRequest{}, &reply);
  const WallTime answered = clock.now();
  path.detail = status.error_message();
  if (status.ok() || !status.error_details().empty()) {  // details: its refusal
    path.answer = PathAnswer::manager;
    path.clock_ahead = ahead(context, asked, answered);
  } else if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
    path.answer = PathAnswer::docker_swarm;
  } else {
    path.answer = steady_clock::now() - began > kStalls ? PathAnswer::stalled : PathAnswer::other;
  }
}

}  // namespace

ManagerPath look_at_manager(const std::string& addr, const Clock& clock) {
  ManagerPath path;
  split(addr, path);
  const HostAddresses addresses = resolve(path);
  if (!addresses) return path;
  if (const int error = connect_to(*addresses); error != 0) {
    path.answer = meaning_of(error);
    path.detail = std::strerror(error);
  } else {
    greet(addr, clock, path);
  }
  if (path.answer == PathAnswer::silent || path.answer == PathAnswer::stalled) path.packets = try_packets(path.address);
  return path;
}

}  // namespace skein
