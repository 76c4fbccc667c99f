#include "netmesh/base/event_loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "events/base/check.h"

namespace skein::mesh {

EventLoop::EventLoop() : epoll_{::epoll_create1(EPOLL_CLOEXEC)}, wake_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
  CHECK(epoll_ >= 0 && wake_ >= 0, "out of file descriptors");
  watch(wake_, EPOLLIN, [this](std::uint32_t) {
    eventfd_t count = 0;
    ::eventfd_read(wake_, &count);
  });
  thread_ = std::thread{[this] { run(); }};
}

EventLoop::~EventLoop() {
  post([this] { stopping_ = true; });
  thread_.join();
  for (const auto& [socket, handler] : handlers_) ::close(socket);
  ::close(epoll_);
}

void EventLoop::post(Work work) {
  {
    const std::lock_guard lock{mutex_};
    posted_.push_back(std::move(work));
  }
  ::eventfd_write(wake_, 1);
}

void EventLoop::post_and_wait(const Work& work) {
  std::promise<void> done;
  const std::future<void> is_done = done.get_future();
  post([&] {
    work();
    done.set_value();
  });
  is_done.wait();
}

void EventLoop::watch(int socket, std::uint32_t events, Handler handler) {
  epoll_event event{};
  event.events = events;
  event.data.fd = socket;
  const bool known = handlers_.contains(socket);
  CHECK(::epoll_ctl(epoll_, known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket, &event) == 0, "epoll");
  handlers_[socket] = std::make_shared<Handler>(std::move(handler));
}

void EventLoop::forget(int socket) {
  const auto removed = handlers_.extract(socket);
  if (removed.empty()) return;
  // Closing is not enough: a child process that is starting has a copy of the descriptor, which keeps it in the set.
  ::epoll_ctl(epoll_, EPOLL_CTL_DEL, socket, nullptr);
  ::close(socket);
}

EventLoop::Timer EventLoop::after(std::chrono::milliseconds pause, Work work) {
  const Timer timer{Clock::now() + pause, ++timers_made_};
  timers_.emplace(timer, std::move(work));
  return timer;
}

// The work is destroyed after the map has changed, because its destructor may use the loop.
void EventLoop::cancel(const Timer& timer) { const auto removed = timers_.extract(timer); }

int EventLoop::pause_ms() const {
  if (timers_.empty()) return -1;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(timers_.begin()->first.first - Clock::now()).count();
  return static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000));
}

void EventLoop::do_posted() {
  std::vector<Work> posted;
  {
    const std::lock_guard lock{mutex_};
    posted.swap(posted_);
  }
  for (Work& work : posted) std::exchange(work, nullptr)();  // each is destroyed before the next one runs
}

// A timer that is set meanwhile waits for the next round, so that the sockets get their turn.
void EventLoop::do_due() {
  const Timer last{Clock::now(), timers_made_};
  while (!timers_.empty() && timers_.begin()->first <= last) {
    const Work work = std::move(timers_.begin()->second);
    timers_.erase(timers_.begin());
    work();
  }
}

void EventLoop::run() {
  std::array<epoll_event, 64> events{};
  while (!stopping_) {
    const int ready = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), pause_ms());
    for (int i = 0; i < ready; ++i) {
      const auto found = handlers_.find(events[static_cast<std::size_t>(i)].data.fd);
      if (found == handlers_.end()) continue;  // forgotten by a handler before it
      const std::shared_ptr<Handler> handler = found->second;
      (*handler)(events[static_cast<std::size_t>(i)].events);
    }
    do_posted();
    do_due();
  }
}

}  // namespace skein::mesh
