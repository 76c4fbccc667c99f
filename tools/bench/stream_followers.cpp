// stream_followers: measures how long events take to reach many followers of /skein/v2/log.
// usage: stream_followers FOLDER FOLLOWERS EVENTS_A_SECOND SECONDS       FOLDER has the daemon's sockets
//
// Opens a connection for each follower, sends commands that cause one event each at the given rate, and compares each
// line's time with the time at which it was read. One thread reads all connections, so its own delay is included.
#include <fmt/core.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <deque>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "events/base/clock.h"
#include "events/base/unique_fd.h"
#include "events/views/string_hash.h"
#include "tools/skein/client/control_client.h"

namespace skein::cli {
namespace {

using Steady = std::chrono::steady_clock;
constexpr std::string_view kMark = "time\":\"";  // without the first quote: searching stops at each quote
constexpr std::size_t kTimeBytes = 30;           // "2026-01-02T03:04:05.123456789Z"

std::int64_t now_ns() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

struct Follower {
  UniqueFd fd;
  std::string rest;  // an incomplete line
  std::size_t lines = 0;
};

UniqueFd follow(const std::string& path) {
  UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  CHECK(::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
        "cannot connect to the socket");
  constexpr std::string_view kRequest =
      "GET /skein/v2/log?follow=1&last=0&filter=aggregate=service HTTP/1.1\r\nHost: x\r\n\r\n";
  CHECK(::send(fd.get(), kRequest.data(), kRequest.size(), 0) == static_cast<ssize_t>(kRequest.size()));
  std::array<char, 64> head;  // the response has begun, so no later event is missed
  CHECK(::recv(fd.get(), head.data(), head.size(), MSG_PEEK) > 0);
  CHECK(std::string_view(head.data(), 15) == "HTTP/1.1 200 OK", "refused: raise the limit of open files");
  return fd;
}

class Reader {
 public:
  Reader(const std::string& path, std::size_t count) : epoll_{::epoll_create1(EPOLL_CLOEXEC)} {
    for (std::size_t i = 0; i < count; ++i) {
      followers_.push_back({follow(path), {}, 0});
      epoll_event event{.events = EPOLLIN, .data = {.u64 = i}};
      CHECK(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, followers_[i].fd.get(), &event) == 0);
    }
  }
  // Runs until all events were caused and nothing has arrived for two seconds.
  void run(const std::atomic<bool>& all_caused) {
    std::array<epoll_event, 256> ready;
    for (;;) {
      const int count = ::epoll_wait(epoll_.get(), ready.data(), ready.size(), 2000);
      if (count <= 0 && all_caused) return;
      for (int i = 0; i < count; ++i) read(followers_[ready[static_cast<std::size_t>(i)].data.u64]);
    }
  }
  void report(std::size_t sent) {
    std::size_t lines = 0;
    for (const Follower& each : followers_) lines += each.lines;
    std::ranges::sort(delays_ns_);
    const auto part = [&](double share) {
      const auto at = static_cast<std::size_t>(share * static_cast<double>(delays_ns_.size() - 1));
      return delays_ns_.empty() ? 0.0 : static_cast<double>(delays_ns_[at]) / 1e6;
    };
    fmt::print("{} followers, {} events: {} of {} lines arrived; median {:.1f} ms, p99 {:.1f} ms, worst {:.1f} ms\n",
               followers_.size(), sent, lines, sent * followers_.size(), part(0.5), part(0.99), part(1));
  }

 private:
  void read(Follower& follower) {
    const auto size = ::recv(follower.fd.get(), block_.data(), block_.size(), MSG_DONTWAIT);
    if (size <= 0) return;
    const std::int64_t now = now_ns();
    std::string_view bytes{block_.data(), static_cast<std::size_t>(size)};
    for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos; bytes.remove_prefix(end + 1)) {
      const std::string_view line = bytes.substr(0, end);
      take_line(follower, now, follower.rest.empty() ? line : follower.rest.append(line));
      follower.rest.clear();
    }
    follower.rest.append(bytes);
  }
  void take_line(Follower& follower, std::int64_t now, std::string_view line) {
    const std::size_t at = line.find(kMark);
    if (at == std::string_view::npos) return;  // of the response's head, or the size of a chunk
    note(now, line.substr(at + kMark.size(), kTimeBytes));
    ++follower.lines;
  }
  // Each time is parsed once, not once for each follower.
  void note(std::int64_t now, std::string_view time) {
    auto known = times_ns_.find(time);
    if (known == times_ns_.end()) known = times_ns_.emplace(time, parse_rfc3339(time)->ns).first;
    delays_ns_.push_back(now - known->second);
  }

  const UniqueFd epoll_;
  std::vector<Follower> followers_;
  std::deque<std::int64_t> delays_ns_;  // grows without being copied
  StringMap<std::int64_t> times_ns_;
  std::vector<char> block_ = std::vector<char>(1 << 20);
};

// Creates a service without tasks and removes it, in turn, so that the cluster does not grow.
std::size_t give_commands(ControlClient& client, std::size_t rate, std::size_t seconds) {
  const auto began = Steady::now();
  std::string made;
  std::size_t given = 0;
  for (; given < rate * seconds; ++given) {
    std::this_thread::sleep_until(began + std::chrono::nanoseconds{kSecondNs} * given / rate);
    Command command;
    if (made.empty()) {
      ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
      spec.set_name(fmt::format("bench-{}", given));
      spec.mutable_task()->mutable_container()->set_image("none");
      spec.mutable_replicated()->set_replicas(0);
    } else {
      command.mutable_remove_service()->set_service_id(made);
    }
    const auto outcome = client.submit(std::move(command));
    CHECK(outcome, "a command was refused");
    made = made.empty() ? outcome->object_id() : "";
  }
  fmt::print("{} commands in {:.1f} s\n", given, std::chrono::duration<double>(Steady::now() - began).count());
  return given;
}

}  // namespace
}  // namespace skein::cli

int main(int argc, char** argv) {
  using namespace skein::cli;
  if (argc != 5) return fmt::print(stderr, "usage: stream_followers FOLDER FOLLOWERS EVENTS_A_SECOND SECONDS\n"), 2;
  const std::string folder = argv[1];
  Reader reader{folder + "/docker.sock", std::stoul(argv[2])};
  const auto client = ControlClient::to("unix://" + folder + "/control.sock");
  CHECK(client, "the folder's name is too long");
  std::atomic<bool> all_caused{false};
  std::thread thread{[&] { reader.run(all_caused); }};
  const std::size_t sent = give_commands(**client, std::stoul(argv[3]), std::stoul(argv[4]));
  all_caused = true;
  thread.join();
  reader.report(sent);
  return 0;
}
