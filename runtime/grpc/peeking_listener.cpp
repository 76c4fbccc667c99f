#include "runtime/grpc/peeking_listener.h"

#include <netdb.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

namespace skein {
namespace {

constexpr std::size_t kPeekBytes = std::size_t{16} << 10;  // a TLS record
constexpr std::size_t kEventsAtOnce = 64;
constexpr std::chrono::milliseconds kWithoutDescriptors{100}, kDeadlineCheck{1000};

bool add_to_set(const UniqueFd& set, const UniqueFd& fd, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd.get();
  return ::epoll_ctl(set.get(), EPOLL_CTL_ADD, fd.get(), &event) == 0;
}

std::string numeric_host(const sockaddr_storage& address) {
  std::array<char, NI_MAXHOST> host{};
  if (address.ss_family != AF_UNIX)
    ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), sizeof address, host.data(), host.size(), nullptr, 0,
                  NI_NUMERICHOST);
  return host.data();
}

}  // namespace

Result<std::unique_ptr<PeekingListener>> PeekingListener::start(UniqueFd listening, Options options) {
  UniqueFd events{::epoll_create1(EPOLL_CLOEXEC)};
  if (!events || !add_to_set(events, listening, EPOLLIN)) return Refusal{Errc::fault, std::strerror(errno)};
  return std::unique_ptr<PeekingListener>{
      new PeekingListener{std::move(listening), std::move(events), std::move(options)}};
}

PeekingListener::PeekingListener(UniqueFd listening, UniqueFd events, Options options)
    : options_{std::move(options)}, listening_{std::move(listening)}, events_{std::move(events)} {
  wait_for_events();
}

void PeekingListener::stop() {
  watcher_.close();
  owner_.close();
  waiting_.clear();
  listening_.reset();
}

void PeekingListener::wait_for_events() {
  watcher_.when_readable(events_.get(), [this] { owner_.post([this] { handle_events(); }); });
}

void PeekingListener::after(std::chrono::milliseconds delay, void (PeekingListener::*step)()) {
  watcher_.after(delay.count(), [this, step] { owner_.post([this, step] { (this->*step)(); }); });
}

void PeekingListener::handle_events() {
  const std::shared_ptr<void> also_after_exceptions{nullptr, [this](void*) { wait_for_events(); }};
  std::array<epoll_event, kEventsAtOnce> events{};
  const int count = ::epoll_wait(events_.get(), events.data(), static_cast<int>(events.size()), 0);
  bool has_new_clients = false;
  for (int n = 0; n < count; ++n) {
    const int fd = events.at(static_cast<std::size_t>(n)).data.fd;
    has_new_clients |= fd == listening_.get();
    const auto found = std::ranges::find(waiting_, fd, [](const Waiting& each) { return each.client.get(); });
    if (found == waiting_.end()) continue;
    if (const Take take = taker_of(found->client)) take(release(found));
  }
  if (has_new_clients) accept_clients();
}

void PeekingListener::watch_listening() {
  if (!add_to_set(events_, listening_, EPOLLIN)) after(kWithoutDescriptors, &PeekingListener::watch_listening);
}

void PeekingListener::accept_clients() {
  for (std::size_t n = 0; n < kEventsAtOnce; ++n) {
    sockaddr_storage from{};
    socklen_t size = sizeof from;
    UniqueFd client{::accept4(listening_.get(), reinterpret_cast<sockaddr*>(&from), &size, SOCK_CLOEXEC)};
    if (!client) {
      if (errno != EMFILE && errno != ENFILE) return;
      spdlog::error(
          "listener: out of file descriptors, connection not accepted; raise the limit of open files socket={}",
          options_.name);
      ::epoll_ctl(events_.get(), EPOLL_CTL_DEL, listening_.get(), nullptr);  // the client stays in the backlog
      return after(kWithoutDescriptors, &PeekingListener::watch_listening);
    }
    if (const Take take = taker_of(client))
      take(std::move(client));
    else
      keep({std::move(client), numeric_host(from), std::chrono::steady_clock::now() + options_.patience});
  }
}

// Null: it has to wait.
PeekingListener::Take PeekingListener::taker_of(const UniqueFd& client) const {
  std::array<char, kPeekBytes> first;
  const ssize_t size = ::recv(client.get(), first.data(), first.size(), MSG_PEEK | MSG_DONTWAIT);
  if (size > 0) return options_.sort({first.data(), static_cast<std::size_t>(size)});
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return nullptr;
  return [](UniqueFd ended) { ended.reset(); };
}

void PeekingListener::keep(Waiting waiting) {
  if (static_cast<std::size_t>(std::ranges::count(waiting_, waiting.address, &Waiting::address)) >=
      options_.waiting_per_address_max)
    displace(std::ranges::find(waiting_, waiting.address, &Waiting::address));
  if (waiting_.size() >= options_.waiting_max) displace(waiting_.begin());
  // Edge-triggered, so that bytes that were seen already are not reported again.
  if (!add_to_set(events_, waiting.client, EPOLLIN | EPOLLET)) return;
  waiting_.push_back(std::move(waiting));
  if (!std::exchange(has_timer_, true)) after(kDeadlineCheck, &PeekingListener::close_late_clients);
}

void PeekingListener::displace(Clients::iterator waiting) {
  UniqueFd client = release(waiting);
  Take take = taker_of(client);  // its first bytes may just have come
  if (!take) take = options_.displaced;
  if (take) take(std::move(client));
}

UniqueFd PeekingListener::release(Clients::iterator waiting) {
  UniqueFd client = std::move(waiting->client);
  waiting_.erase(waiting);
  ::epoll_ctl(events_.get(), EPOLL_CTL_DEL, client.get(), nullptr);
  return client;
}

void PeekingListener::close_late_clients() {
  const auto now = std::chrono::steady_clock::now();
  while (!waiting_.empty() && waiting_.front().deadline <= now) release(waiting_.begin());
  has_timer_ = !waiting_.empty();
  if (has_timer_) after(kDeadlineCheck, &PeekingListener::close_late_clients);
}

}  // namespace skein
