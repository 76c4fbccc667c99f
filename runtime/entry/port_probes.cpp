#include "runtime/entry/port_probes.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "runtime/entry/haproxy_config.h"
#include "runtime/system/work_pool.h"

namespace skein::entry {
namespace {

constexpr std::size_t kProbesAtOnce = 256;
constexpr int kClosedReportedMax = 1000;
constexpr std::chrono::milliseconds kProbeRound{900};  // less than the pause between two looks

UniqueFd begin_connecting(const std::string& route_key, const RouteTarget& target) {
  sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port_to_connect(route_key, target))), {}, {}};
  UniqueFd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (::inet_pton(AF_INET, target.addr().c_str(), &address.sin_addr) != 1) return {};
  const int begun = ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  return begun == 0 || errno == EINPROGRESS ? std::move(socket) : UniqueFd{};
}

// 0, or an error number.
int outcome_of_connecting(const UniqueFd& socket) {
  pollfd ended{socket.get(), POLLOUT, 0};
  int error = ETIMEDOUT;
  socklen_t size = sizeof error;
  if (socket && ::poll(&ended, 1, 0) == 1) ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

}  // namespace

void PortProbes::follow(const RouteChanges& changes) {
  if (changes.complete()) former_ = std::exchange(routes_, {});
  for (const std::string& key : changes.routes_gone()) routes_.erase(key);
  for (const EntryRoute& route : changes.routes()) {
    Targets before = std::exchange(routes_[route.key()], {});
    if (auto former = former_.extract(route.key())) before = std::move(former.mapped());
    for (const RouteTarget& address : route.targets()) {
      std::shared_ptr<Target>& target = before[server_name(address)];
      if (!target) waiting_.emplace_front(target = std::make_shared<Target>(Target{route.key(), address}));
      target->is_counted = route.counted();
      routes_[route.key()][server_name(address)] = target;
    }
  }
  if (!changes.more()) former_.clear();
  std::erase_if(waiting_, [](const std::weak_ptr<Target>& target) { return target.expired(); });
}

void PortProbes::end_round(RouteReport& report) {
  for (const Running& each : std::exchange(running_, {})) {
    const std::shared_ptr<Target> target = each.target.lock();
    const int error = outcome_of_connecting(each.socket);
    if (!target || error == 0 || error == ECONNRESET || error == EPIPE) continue;
    waiting_.emplace_back(target);
    if (error != ECONNREFUSED) continue;
    target->is_closed = true;
    if (!target->is_counted) continue;
    TaskTraffic& traffic = *report.add_traffic();
    traffic.set_task_id(target->address.task_id());
    traffic.set_requests(1);
    traffic.set_failed(1);
  }
}

void PortProbes::begin_round(const std::string& space) {
  if (waiting_.empty()) return;
  const UniqueFd network{::open(space.c_str(), O_RDONLY | O_CLOEXEC)};
  on_scratch_thread([&] {
    if (!network || ::setns(network.get(), CLONE_NEWNET) != 0) return;
    for (; !waiting_.empty() && running_.size() < kProbesAtOnce; waiting_.pop_front())
      if (const std::shared_ptr<Target> target = waiting_.front().lock())
        running_.push_back({target, begin_connecting(target->route_key, target->address)});
  });
}

void PortProbes::probe(const std::string& space, RouteReport& report) {
  if (const auto now = std::chrono::steady_clock::now(); now >= next_round_ && has_work()) {
    next_round_ = now + kProbeRound;
    end_round(report);
    begin_round(space);
  }
  const auto add_if_closed = [&report](const std::weak_ptr<Target>& each) {
    const std::shared_ptr<Target> target = each.lock();
    if (!target || !target->is_closed || report.closed_size() >= kClosedReportedMax) return;
    ClosedPort& port = *report.add_closed();
    port.set_route_key(target->route_key);
    port.set_task_id(target->address.task_id());
  };
  for (const Running& each : running_) add_if_closed(each.target);
  for (const std::weak_ptr<Target>& each : waiting_) add_if_closed(each);
}

}  // namespace skein::entry
