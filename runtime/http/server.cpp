#include "runtime/http/server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <sys/poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/http/listener.h"
#include "runtime/http/peer.h"
#include "runtime/http/places.h"
#include "runtime/http/tls_tunnel.h"

namespace skein {
namespace {

constexpr std::size_t kRefusalsMax = 64;  // at once; whoever comes then is told, but not waited for
constexpr std::size_t kClosedMax = 64;    // closed strangers whose threads still run; then accepting waits for them
constexpr std::chrono::milliseconds kAcceptPause{100};
constexpr std::chrono::minutes kLogAgainAfter{1};

extern "C" void* run_body(void* argument) {
  const std::unique_ptr<std::function<void()>> body{static_cast<std::function<void()>*>(argument)};
  (*body)();
  return nullptr;
}

// std::thread cannot set a stack size. nullopt: the system has no thread left.
std::optional<pthread_t> start_thread(std::size_t stack_bytes, std::function<void()> body) {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, stack_bytes);
  auto argument = std::make_unique<std::function<void()>>(std::move(body));
  pthread_t thread{};
  const bool started = pthread_create(&thread, &attributes, run_body, argument.get()) == 0;
  pthread_attr_destroy(&attributes);
  if (!started) return std::nullopt;
  static_cast<void>(argument.release());  // run_body owns it now
  return thread;
}

// Each connection has two descriptors, and four with TLS.
Places::Limits limits_of(const HttpServer::Options& options) {
  return {options.connections_max, within_open_files(options.followers_max, 8),
          within_open_files(options.strangers_max, 16), options.strangers_of_address_max, options.stranger_time};
}

// Ends the connection about two minutes after the client's machine has vanished.
void probe_when_silent(int fd) {
  const int on = 1, first_s = 60, every_s = 15, probes = 4;
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &first_s, sizeof first_s);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
}

// Lets one of many equal messages into the daemon's log.
class LogPause {
 public:
  // The number of cases since the last message, with this one; 0: write no message.
  std::size_t count_case() {
    ++cases_;
    if (Places::Clock::now() < next_) return 0;
    next_ = Places::Clock::now() + kLogAgainAfter;
    return std::exchange(cases_, 0);
  }

 private:
  Places::Clock::time_point next_ = Places::Clock::time_point::min();
  std::size_t cases_ = 0;
};

struct Listener {
  Places places;
  HttpServer::Tls tls{};  // null: it speaks without
  bool is_tcp = false;
  LogPause failed_handshakes{};
};

struct Accepted {
  Listener* listener;
  Places::Id id;
  int fd;               // its thread closes it
  std::string address;  // empty on a unix socket
  std::string refusal;  // why it is not served; empty: it is
};

}  // namespace

struct HttpServer::State {
  explicit State(Options its_options) : options{std::move(its_options)}, wake_fd{::eventfd(0, EFD_CLOEXEC)} {
    listeners.push_back({Places{limits_of(options)}});
  }

  void admit(Listener& listener, int fd, std::string refusal = {});
  bool start(Accepted client);  // REQUIRES the lock
  void serve_client(const Accepted& client);
  void note_failed_handshake(const Accepted& client, const Refusal& why);
  void reap(std::unique_lock<std::mutex>& lock);
  int close_late_strangers(Listener& listener);
  void accept_loop(int fd, Listener& listener);
  void shut(int how);

  const Options options;
  const int wake_fd;
  std::atomic<bool> stopping{false};
  mutable std::mutex mutex;  // guards what follows
  std::condition_variable changed;
  std::list<Listener> listeners;  // the first is that of serve()
  std::size_t running = 0;        // threads of connections
  std::vector<pthread_t> ended;   // those that are not joined yet
  std::vector<pthread_t> acceptors;
};

class HttpServer::Seat final : public ConnectionSeat {
 public:
  Seat(State& state, const Accepted& client) : state_{state}, places_{client.listener->places}, id_{client.id} {}
  Result<void> admit() override {
    if (admitted_) return {};
    const std::lock_guard lock{state_.mutex};
    Result<void> made = places_.make_user(id_);
    admitted_ = static_cast<bool>(made);
    return made;
  }
  Result<void> follow() override {
    const std::lock_guard lock{state_.mutex};
    return places_.make_follower(id_);
  }
  void end_following() override {
    const std::lock_guard lock{state_.mutex};
    places_.end_following(id_);
  }

 private:
  State& state_;
  Places& places_;
  const Places::Id id_;
  bool admitted_ = false;
};

void HttpServer::State::note_failed_handshake(const Accepted& client, const Refusal& why) {
  std::unique_lock lock{mutex};
  const bool was_closed = client.listener->places.kind_of(client.id) == Places::Kind::closed;
  const std::size_t cases = client.listener->failed_handshakes.count_case();
  lock.unlock();
  if (cases > 0)
    spdlog::info("http: TLS handshake failed client={} error={:?} failures_since_last_message={}", client.address,
                 was_closed ? std::string{"it took too long, or too many clients wait"} : why.text, cases);
  if (!was_closed && why.code == Errc::unauthenticated && options.on_stranger)
    options.on_stranger(client.address, why.text);
}

void HttpServer::State::serve_client(const Accepted& client) {
  std::unique_ptr<TlsTunnel> tunnel;  // outlives the connection
  if (client.listener->tls) {
    auto opened = TlsTunnel::open(*client.listener->tls, client.fd, options.rules.read_timeout);
    if (!opened) return note_failed_handshake(client, opened.refusal());
    tunnel = std::move(*opened);
  }
  Peer peer = tunnel ? tunnel->peer() : peer_of(client.fd);
  peer.address = client.address;
  Seat seat{*this, client};
  std::string refusal = client.refusal;
  if (const Result<void> admitted = peer.certified ? seat.admit() : Result<void>{}; !admitted)
    refusal = admitted.refusal().text;
  Connection connection{tunnel ? tunnel->plain_end() : client.fd, std::move(peer), options.rules, stopping};
  refusal.empty() ? connection.run(seat) : connection.refuse(503, refusal);
}

// Joins the threads that have ended.
void HttpServer::State::reap(std::unique_lock<std::mutex>& lock) {
  const std::vector<pthread_t> threads = std::exchange(ended, {});
  lock.unlock();
  for (const pthread_t thread : threads) pthread_join(thread, nullptr);
  lock.lock();
}

void HttpServer::State::shut(int how) {
  const std::lock_guard lock{mutex};
  for (const Listener& each : listeners) each.places.shut_all(how);
}

bool HttpServer::State::start(Accepted client) {
  Places& places = client.listener->places;
  UniqueFd duplicate{::fcntl(client.fd, F_DUPFD_CLOEXEC, 0)};
  if (!duplicate) return false;
  const Places::Kind kind = client.refusal.empty() ? Places::Kind::user : Places::Kind::refused;
  client.id = client.listener->is_tcp ? places.enter_stranger(std::move(duplicate), client.address)
                                      : places.enter(std::move(duplicate), kind);
  const auto thread = start_thread(options.stack_bytes, [this, client] {
    serve_client(client);
    const std::lock_guard lock{mutex};
    client.listener->places.leave(client.id);
    ended.push_back(pthread_self());
    --running;
    changed.notify_all();
  });
  if (thread)
    ++running;
  else
    places.leave(client.id);
  return thread.has_value();
}

void HttpServer::State::admit(Listener& listener, int fd, std::string refusal) {
  const std::string address = listener.is_tcp ? address_of_peer(fd) : std::string{};
  if (listener.is_tcp) probe_when_silent(fd);
  std::unique_lock lock{mutex};
  changed.wait_for(lock, kAcceptPause, [&] { return listener.places.count(Places::Kind::closed) < kClosedMax; });
  reap(lock);
  if (const Result<void> room = listener.places.has_room_for_user(); !room && !listener.is_tcp && refusal.empty())
    refusal = room.refusal().text;
  const bool has_room = refusal.empty() || listener.places.count(Places::Kind::refused) < kRefusalsMax;
  if (!stopping && has_room && start({&listener, 0, fd, address, refusal})) return;
  lock.unlock();
  if (refusal.empty()) refusal = stopping ? "the daemon is stopping" : "no thread or file is left for a new connection";
  FdStream stream{fd};
  if (listener.tls) return;  // it would not understand
  ResponseWriter{stream, options.rules.headers, stopping, {.keep_alive = false}}.send(error_response(503, refusal), {});
}

HttpServer::HttpServer(Options options) : state_{std::make_unique<State>(std::move(options))} {}

HttpServer::~HttpServer() {
  stop();
  ::close(state_->wake_fd);
}

// Returns the milliseconds until it must be called again; -1: not before another client has come.
int HttpServer::State::close_late_strangers(Listener& listener) {
  const std::lock_guard lock{mutex};
  const std::optional<Places::Clock::time_point> next = listener.places.close_late_strangers();
  if (!next) return -1;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(*next - Places::Clock::now());
  return static_cast<int>(std::max<std::int64_t>(left.count(), 0));
}

void HttpServer::State::accept_loop(int fd, Listener& listener) {
  pollfd entries[2] = {{fd, POLLIN, 0}, {wake_fd, POLLIN, 0}};
  LogPause without_files;
  while (!stopping) {
    if (::poll(entries, 2, close_late_strangers(listener)) <= 0 || (entries[0].revents & POLLIN) == 0) continue;
    const int client = ::accept4(fd, nullptr, nullptr, SOCK_CLOEXEC);
    if (client < 0 && (errno == EMFILE || errno == ENFILE)) {
      if (without_files.count_case() > 0)
        spdlog::error("http: out of file descriptors, connection not accepted; raise the limit of open files");
      ::poll(&entries[1], 1, static_cast<int>(kAcceptPause.count()));  // it stays in the queue; look again soon
    }
    if (client >= 0) admit(listener, client);
  }
  ::close(fd);
}

void HttpServer::accept_on(int listening_fd, Tls tls) {
  const std::lock_guard lock{state_->mutex};
  state_->listeners.push_back({Places{limits_of(state_->options)}, std::move(tls), !is_unix_socket(listening_fd)});
  auto thread = start_thread(state_->options.stack_bytes, [this, listening_fd, listener = &state_->listeners.back()] {
    state_->accept_loop(listening_fd, *listener);
  });
  CHECK(thread, "cannot create a thread that accepts connections");
  state_->acceptors.push_back(*thread);
}

void HttpServer::serve(int connected_fd) { state_->admit(state_->listeners.front(), connected_fd); }
void HttpServer::refuse(int connected_fd, const std::string& why) {
  state_->admit(state_->listeners.front(), connected_fd, why);
}

void HttpServer::stop() {
  State& s = *state_;
  s.stopping = true;
  const std::uint64_t one = 1;
  CHECK(::write(s.wake_fd, &one, sizeof one) == sizeof one);
  std::unique_lock lock{s.mutex};
  const std::vector<pthread_t> acceptors = std::exchange(s.acceptors, {});
  lock.unlock();
  for (const pthread_t thread : acceptors) pthread_join(thread, nullptr);
  s.shut(SHUT_RD);  // whoever waits for a request sees its end; answers under way still go out
  lock.lock();
  const auto idle = [&s] { return s.running == 0; };
  if (!s.changed.wait_for(lock, s.options.stop_grace, idle)) {
    lock.unlock();
    s.shut(SHUT_RDWR);
    lock.lock();
    s.changed.wait(lock, idle);
  }
  s.reap(lock);
}

std::size_t HttpServer::connections() const {
  const std::lock_guard lock{state_->mutex};
  return state_->running;
}

}  // namespace skein
