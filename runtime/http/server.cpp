#include "runtime/http/server.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

#include <limits>
#include <list>
#include <optional>
#include <utility>

#include "runtime/http/acceptor.h"
#include "runtime/http/connection_slots.h"
#include "runtime/http/listener.h"
#include "runtime/http/peer.h"
#include "runtime/http/tls_tunnel.h"
#include "runtime/system/mutex.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

constexpr std::size_t kRefusalsMax = 64;  // at once; whoever comes then is told, but not waited for
constexpr std::size_t kClosedMax =
    64;  // closed unauthenticated clients whose threads still run; then accepting waits for them
constexpr std::chrono::minutes kLogAgainAfter{1};
constexpr std::chrono::seconds kClientThreadIdle{1};

// Each connection has two descriptors, and four with TLS.
ConnectionSlots::Limits limits_of(const HttpServer::Options& options) {
  return {options.connections_max, within_open_files(options.followers_max, 8),
          within_open_files(options.unauthenticated_max, 16), options.unauthenticated_of_address_max,
          options.unauthenticated_time};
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
    if (ConnectionSlots::Clock::now() < next_) return 0;
    next_ = ConnectionSlots::Clock::now() + kLogAgainAfter;
    return std::exchange(cases_, 0);
  }

 private:
  ConnectionSlots::Clock::time_point next_ = ConnectionSlots::Clock::time_point::min();
  std::size_t cases_ = 0;
};

struct Listener {
  ConnectionSlots slots;
  HttpServer::Tls tls{};  // null: it speaks without
  bool is_tcp = false;
  LogPause failed_handshakes{};
  // The event loop owns these two; the server's mutex guards the others.
  std::shared_ptr<HttpAcceptor> acceptor{};
  bool has_timer = false;  // for late unauthenticated clients
};

struct Accepted {
  Listener* listener;
  ConnectionSlots::Id id;
  int fd;                         // its thread closes it
  std::string address;            // empty on a unix socket
  std::string refusal;            // why it is not served; empty: it is
  std::optional<Peer> peer = {};  // unset: the socket tells
  std::optional<std::uint32_t> uid = {};
};

}  // namespace

struct HttpServer::State {
  explicit State(Options its_options)
      : options{std::move(its_options)},
        threads{
            std::numeric_limits<std::size_t>::max(), WorkPool::Stalls::kept, {kClientThreadIdle, options.stack_bytes}} {
  }

  Listener& add_listener(Tls tls, bool is_tcp);
  void admit(Listener& listener, int fd, std::string refusal = {}, std::optional<Peer> peer = {});
  bool start(Accepted client) REQUIRES(mutex);
  void serve_client(const Accepted& client);
  void leave(const Accepted& client);
  void note_failed_handshake(const Accepted& client, const Refusal& why);
  void shut(int how) REQUIRES(mutex);
  // These two run on the event loop.
  void accepted(Listener& listener, int fd);
  void close_late_unauthenticated(Listener& listener);

  const Options options;
  std::atomic<bool> stopping{false};
  mutable Mutex mutex;
  CondVar idle;
  std::list<Listener> listeners GUARDED_BY(mutex);
  std::size_t running GUARDED_BY(mutex) = 0;             // connections
  Listener& handed_over = add_listener(nullptr, false);  // that of serve()
  Listener& forwarded = add_listener(nullptr, false);    // that of serve_as()
  Watcher watcher;
  WorkPool threads;  // ConnectionSlots bounds their number
};

class HttpServer::Seat final : public ConnectionSeat {
 public:
  Seat(State& state, const Accepted& client) : state_{state}, slots_{client.listener->slots}, id_{client.id} {}
  Result<void> admit() override {
    if (admitted_) return {};
    const MutexLock lock{state_.mutex};
    Result<void> made = slots_.make_user(id_);
    admitted_ = static_cast<bool>(made);
    return made;
  }
  Result<void> follow() override {
    const MutexLock lock{state_.mutex};
    return slots_.make_follower(id_);
  }
  void end_following() override {
    const MutexLock lock{state_.mutex};
    slots_.end_following(id_);
  }

 private:
  State& state_;
  ConnectionSlots& slots_;
  const ConnectionSlots::Id id_;
  bool admitted_ = false;
};

void HttpServer::State::note_failed_handshake(const Accepted& client, const Refusal& why) {
  bool was_closed = false;
  std::size_t cases = 0;
  {
    const MutexLock lock{mutex};
    was_closed = client.listener->slots.kind_of(client.id) == ConnectionSlots::Kind::closed;
    cases = client.listener->failed_handshakes.count_case();
  }
  if (cases > 0)
    spdlog::info("http: TLS handshake failed client={} error={:?} failures_since_last_message={}", client.address,
                 was_closed ? std::string{"it took too long, or too many clients wait"} : why.text, cases);
  if (!was_closed && why.code == Errc::unauthenticated && options.on_unauthenticated)
    options.on_unauthenticated(client.address, why.text);
}

void HttpServer::State::serve_client(const Accepted& client) {
  std::unique_ptr<TlsTunnel> tunnel;  // outlives the connection
  if (client.listener->tls) {
    auto opened = TlsTunnel::open(*client.listener->tls, client.fd, options.rules.read_timeout);
    if (!opened) return note_failed_handshake(client, opened.refusal());
    tunnel = std::move(*opened);
  }
  Peer peer = client.peer ? *client.peer : tunnel ? tunnel->peer() : peer_of(client.fd);
  peer.address = client.address;
  peer.uid = client.uid;
  Seat seat{*this, client};
  std::string refusal = client.refusal;
  if (const Result<void> admitted = peer.certified ? seat.admit() : Result<void>{}; !admitted)
    refusal = admitted.refusal().text;
  Connection connection{tunnel ? tunnel->plain_end() : client.fd, std::move(peer), options.rules, stopping};
  refusal.empty() ? connection.run(seat) : connection.refuse(503, refusal);
}

Listener& HttpServer::State::add_listener(Tls tls, bool is_tcp) {
  const MutexLock lock{mutex};
  listeners.push_back({ConnectionSlots{limits_of(options)}, std::move(tls), is_tcp});
  return listeners.back();
}

void HttpServer::State::shut(int how) {
  for (const Listener& each : listeners) each.slots.shut_all(how);
}

bool HttpServer::State::start(Accepted client) {
  ConnectionSlots& slots = client.listener->slots;
  UniqueFd duplicate{::fcntl(client.fd, F_DUPFD_CLOEXEC, 0)};
  if (!duplicate) return false;
  const ConnectionSlots::Kind kind =
      client.refusal.empty() ? ConnectionSlots::Kind::user : ConnectionSlots::Kind::refused;
  client.id = client.listener->is_tcp ? slots.enter_unauthenticated(std::move(duplicate), client.address)
                                      : slots.enter(std::move(duplicate), kind);
  ++running;
  threads.post([this, client = std::move(client)] {
    const std::shared_ptr<void> leaves{nullptr, [&](void*) { leave(client); }};  // also after an exception
    serve_client(client);
  });
  return true;
}

void HttpServer::State::leave(const Accepted& client) {
  Listener& listener = *client.listener;
  const MutexLock lock{mutex};
  const bool was_full = listener.slots.count(ConnectionSlots::Kind::closed) >= kClosedMax;
  listener.slots.leave(client.id);
  if (was_full && listener.slots.count(ConnectionSlots::Kind::closed) < kClosedMax)
    watcher.post([&listener] { listener.acceptor->resume(); });
  if (--running == 0) idle.notify_all();
}

void HttpServer::State::admit(Listener& listener, int fd, std::string refusal, std::optional<Peer> peer) {
  const std::string address = listener.is_tcp ? address_of_peer(fd) : std::string{};
  if (listener.is_tcp) probe_when_silent(fd);
  const std::optional<std::uint32_t> uid = listener.is_tcp ? user_of_tcp_peer(fd) : std::nullopt;
  {
    const MutexLock lock{mutex};
    if (const Result<void> room = listener.slots.has_room_for_user(); !room && !listener.is_tcp && refusal.empty())
      refusal = room.refusal().text;
    const bool has_room = refusal.empty() || listener.slots.count(ConnectionSlots::Kind::refused) < kRefusalsMax;
    if (!stopping && has_room && start({&listener, 0, fd, address, refusal, std::move(peer), uid})) return;
  }
  if (refusal.empty()) refusal = stopping ? "the daemon is stopping" : "no thread or file is left for a new connection";
  FdStream stream{fd};
  if (listener.tls) return;  // it would not understand
  stream.write_timeout(std::chrono::milliseconds{0});
  ResponseWriter{stream, options.rules.headers, stopping, {.keep_alive = false}}.send(error_response(503, refusal), {});
}

void HttpServer::State::accepted(Listener& listener, int fd) {
  admit(listener, fd);
  if (!listener.is_tcp) return;
  if (!listener.has_timer) close_late_unauthenticated(listener);
  const MutexLock lock{mutex};
  if (listener.slots.count(ConnectionSlots::Kind::closed) >= kClosedMax) listener.acceptor->pause();
}

void HttpServer::State::close_late_unauthenticated(Listener& listener) {
  const MutexLock lock{mutex};
  const std::optional<ConnectionSlots::Clock::time_point> next = listener.slots.close_late_unauthenticated();
  listener.has_timer = next.has_value();
  if (!next) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(*next - ConnectionSlots::Clock::now());
  watcher.after(left.count(), [this, &listener] { close_late_unauthenticated(listener); });
}

HttpServer::HttpServer(Options options) : state_{std::make_unique<State>(std::move(options))} {}

HttpServer::~HttpServer() { stop(); }

void HttpServer::accept_on(int listening_fd, Tls tls) {
  State& state = *state_;
  Listener& listener = state.add_listener(std::move(tls), !is_unix_socket(listening_fd));
  Watcher::call([&] {
    if (state.stopping) return (void)::close(listening_fd);
    listener.acceptor = HttpAcceptor::start(process_loop(), listening_fd,
                                            [&state, &listener](int fd) { state.accepted(listener, fd); });
  });
}

void HttpServer::serve(int connected_fd) { state_->admit(state_->handed_over, connected_fd); }
void HttpServer::serve_as(int connected_fd, Peer peer) {
  state_->admit(state_->forwarded, connected_fd, {}, std::move(peer));
}
void HttpServer::refuse(int connected_fd, const std::string& why) {
  state_->admit(state_->handed_over, connected_fd, why);
}

void HttpServer::stop() {
  State& state = *state_;
  state.stopping = true;
  state.watcher.close();
  Watcher::call([&state] {
    const MutexLock lock{state.mutex};
    for (Listener& each : state.listeners)
      if (const auto acceptor = std::exchange(each.acceptor, nullptr)) acceptor->close();
  });
  {
    const auto deadline = std::chrono::steady_clock::now() + state.options.stop_grace;
    const MutexLock lock{state.mutex};
    state.shut(SHUT_RD);  // whoever waits for a request sees its end; answers under way still go out
    while (state.running > 0)
      if (!state.idle.wait_until(state.mutex, deadline)) break;
    state.shut(SHUT_RDWR);
  }
  state.threads.close();
}

std::size_t HttpServer::connections() const {
  const MutexLock lock{state_->mutex};
  return state_->running;
}

}  // namespace skein
