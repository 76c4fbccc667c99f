#include "runtime/http/tls_tunnel.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <poll.h>
#include <strings.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "events/base/unique_fd.h"
#include "netmesh/base/event_loop.h"
#include "runtime/http/tls_context.h"
#include "runtime/system/gate.h"
#include "runtime/system/watcher.h"

namespace skein {
namespace {

using SslPtr = std::unique_ptr<SSL, decltype(&SSL_free)>;

constexpr std::chrono::seconds kLingerMax{1};
constexpr std::size_t kTlsPieceBytes = 32 * 1024;
constexpr int kPumpTurnSteps = 8;  // in each direction, before other work on the loop has its turn
// The text of Go's server, which the docker client recognises.
constexpr std::string_view kNotTls =
    "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";

// The poll() event that a call on `ssl` with this result needs; 0: it has failed, or the client sends nothing more.
short awaited(const SSL* ssl, int result) {
  switch (SSL_get_error(ssl, result)) {
    case SSL_ERROR_WANT_READ:
      return POLLIN;
    case SSL_ERROR_WANT_WRITE:
      return POLLOUT;
    default:
      return 0;
  }
}

// Closing a socket that has unread data resets the connection, and the client may lose the alert with the reason.
void linger(int fd) {
  const auto deadline = std::chrono::steady_clock::now() + kLingerMax;
  std::array<char, 4096> unread;
  ::shutdown(fd, SHUT_WR);
  for (;;) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd entry{fd, POLLIN, 0};
    if (left.count() <= 0 || ::poll(&entry, 1, static_cast<int>(left.count())) <= 0) return;
    if (::recv(fd, unread.data(), unread.size(), MSG_DONTWAIT) <= 0) return;
  }
}

Refusal handshake_refusal(int fd) {
  const unsigned long error = ERR_get_error();
  ERR_clear_error();
  if (ERR_GET_REASON(error) == SSL_R_HTTP_REQUEST)
    static_cast<void>(::send(fd, kNotTls.data(), kNotTls.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
  linger(fd);
  const char* reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  const bool speaks_tls = reason != nullptr && ERR_GET_REASON(error) != SSL_R_HTTP_REQUEST;
  return {speaks_tls ? Errc::unauthenticated : Errc::unavailable, reason != nullptr ? reason : "the client went away"};
}

Result<void> shake_hands(SSL* ssl, int fd) {
  for (;;) {
    ERR_clear_error();
    const int result = SSL_accept(ssl);
    if (result == 1) return {};
    const short events = awaited(ssl, result);
    if (events == 0) return handshake_refusal(fd);
    pollfd entry{fd, events, 0};
    ::poll(&entry, 1, -1);
  }
}

// Whether one of the organisational units in its subject is `unit`, in any case and string type.
bool is_in_unit(const X509* certificate, std::string_view unit) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, at)) >= 0;) {
    const ASN1_STRING* text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    unsigned char* utf8 = nullptr;
    const int size = ASN1_STRING_to_UTF8(&utf8, text);
    const bool is_it = size == static_cast<int>(unit.size()) &&
                       ::strncasecmp(reinterpret_cast<const char*>(utf8), unit.data(), unit.size()) == 0;
    OPENSSL_free(utf8);
    if (is_it) return true;
  }
  return false;
}

// The peer is named by the common name: "CN=alice" gives "alice".
Peer peer_by(const SSL* ssl) {
  const X509* certificate = SSL_get0_peer_certificate(ssl);
  if (certificate == nullptr) return {"tls client", false, true};
  std::array<char, 256> name{};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  const bool auditor = is_in_unit(certificate, "auditor");
  return {.principal = fmt::format("{} (TLS certificate)", name[0] != 0 ? name.data() : "unnamed"),
          .tls = true,
          .certified = true,
          .auditor = auditor,
          .reads_only = auditor};
}

bool set_nonblocking(int fd) { return ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK) == 0; }

// A buffer for the bytes that are passed on in one direction.
class Flow {
 public:
  bool is_empty() const { return begin_ == end_; }
  std::string_view bytes() const { return {piece_.data() + begin_, end_ - begin_}; }
  char* room() { return piece_.data(); }
  void filled(std::size_t count) { begin_ = 0, end_ = count; }
  void taken(std::size_t count) { begin_ += count; }

 private:
  std::array<char, kTlsPieceBytes> piece_;
  std::size_t begin_ = 0, end_ = 0;
};

}  // namespace

// The event loop owns it from start() until `busy` is released.
struct TlsTunnel::Pump {
  Pump(UniqueFd its_client, UniqueFd its_plain, SslPtr its_ssl, std::chrono::milliseconds its_patience)
      : client{std::move(its_client)}, plain{std::move(its_plain)}, ssl{std::move(its_ssl)}, patience{its_patience} {}

  void start();
  void take_turn();
  // These return true if they have stopped before they would block.
  bool pass_in();   // from the client
  bool pass_out();  // to the client
  void end_out();
  bool has_lost_a_side() const;
  void turn_after(std::chrono::milliseconds pause);
  void finish();
  // Whether a call on `ssl` with this result waits for the socket. False: the call has failed.
  bool waits(int result) {
    const short events = awaited(ssl.get(), result);
    is_blocked = is_blocked || events == POLLOUT;
    return events != 0;
  }

  mesh::EventLoop& loop = process_loop();
  UniqueFd client, plain;
  const SslPtr ssl;
  const std::chrono::milliseconds patience;
  std::chrono::steady_clock::time_point last_sent = std::chrono::steady_clock::now();
  Flow in, out;
  bool in_open = true, out_open = true;
  bool out_ended = false;   // the server has sent everything; the client is to be told
  bool is_blocked = false;  // the client does not read
  std::optional<mesh::EventLoop::Timer> timer;
  Gate finished;
  Gate::Pass busy = finished.enter();
};

bool TlsTunnel::Pump::pass_in() {
  for (int step = 0; in_open && step < kPumpTurnSteps; ++step) {
    if (in.is_empty()) {
      ERR_clear_error();
      const int count = SSL_read(ssl.get(), in.room(), kTlsPieceBytes);
      if (count > 0) {
        in.filled(static_cast<std::size_t>(count));
      } else if (waits(count)) {
        return false;
      } else {  // the client has closed its direction or the connection
        in_open = false;
        ::shutdown(plain.get(), SHUT_WR);
      }
    } else {
      const ssize_t count = ::send(plain.get(), in.bytes().data(), in.bytes().size(), MSG_NOSIGNAL);
      if (count >= 0) {
        in.taken(static_cast<std::size_t>(count));
      } else if (errno == EAGAIN) {
        return false;
      } else {
        in_open = false;  // the server reads no more; its data for the client is still sent
      }
    }
  }
  return in_open;
}

bool TlsTunnel::Pump::pass_out() {
  for (int step = 0; out_open && step < kPumpTurnSteps; ++step) {
    if (!out.is_empty()) {
      ERR_clear_error();
      const int count = SSL_write(ssl.get(), out.bytes().data(), static_cast<int>(out.bytes().size()));
      if (count > 0) last_sent = std::chrono::steady_clock::now();
      if (count > 0)
        out.taken(static_cast<std::size_t>(count));
      else if (waits(count))
        return false;
      else
        in_open = out_open = false;
    } else if (out_ended) {
      end_out();
      return false;
    } else {
      const ssize_t count = ::recv(plain.get(), out.room(), kTlsPieceBytes, 0);
      if (count < 0 && errno == EAGAIN) {
        return false;
      }
      out_ended = count <= 0;
      out.filled(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
  }
  return out_open;
}

// Sends a TLS close message only, so the client may continue to send.
void TlsTunnel::Pump::end_out() {
  ERR_clear_error();
  const int told = SSL_shutdown(ssl.get());
  if (told < 0 && waits(told)) return;
  out_open = false;
}

bool TlsTunnel::Pump::has_lost_a_side() const {
  std::array<pollfd, 2> entries{{{client.get(), 0, 0}, {plain.get(), 0, 0}}};
  if (::poll(entries.data(), entries.size(), 0) <= 0) return false;
  const bool reads_client = in_open && in.is_empty();  // reading detects that the client has closed
  if ((entries[0].revents & POLLERR) != 0 || ((entries[0].revents & POLLHUP) != 0 && !reads_client)) return true;
  // After the server has closed its end, the rest is still sent, unless the client does not read it.
  const bool is_abandoned = is_blocked && std::chrono::steady_clock::now() - last_sent >= patience;
  return entries[1].revents != 0 && (!out_open || is_abandoned);
}

// Edge-triggered, because a turn tries both directions until they would block.
void TlsTunnel::Pump::start() {
  for (const int fd : {client.get(), plain.get()})
    loop.watch(fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, [this](std::uint32_t) { take_turn(); });
}

void TlsTunnel::Pump::take_turn() {
  if (timer) loop.cancel(*std::exchange(timer, std::nullopt));
  is_blocked = false;
  const bool more_in = pass_in(), more_out = pass_out();
  if (more_in || more_out) return turn_after(std::chrono::milliseconds{0});
  if ((!in_open && !out_open) || has_lost_a_side()) return finish();
  if (is_blocked) turn_after(patience);
}

void TlsTunnel::Pump::turn_after(std::chrono::milliseconds pause) {
  timer = loop.after(pause, [this] { take_turn(); });
}

void TlsTunnel::Pump::finish() {
  ::shutdown(plain.get(), SHUT_RDWR);
  ::shutdown(client.get(), SHUT_WR);
  loop.forget(plain.release());
  loop.forget(client.release());
  const Gate::Pass last = std::move(busy);  // the pump may be destroyed as soon as this is released
}

TlsTunnel::TlsTunnel(std::unique_ptr<Pump> pump, int plain_end, Peer peer)
    : pump_{std::move(pump)}, plain_end_{plain_end}, peer_{std::move(peer)} {}

TlsTunnel::~TlsTunnel() { pump_->finished.close(); }

Result<std::unique_ptr<TlsTunnel>> TlsTunnel::open(const TlsContext& context, int fd,
                                                   std::chrono::milliseconds patience) {
  UniqueFd client{fd};
  SslPtr ssl{SSL_new(context.get().get()), SSL_free};
  if (!ssl || SSL_set_fd(ssl.get(), fd) != 1 || !set_nonblocking(fd)) return Refusal{Errc::exhausted, "out of memory"};
  if (auto met = shake_hands(ssl.get(), fd); !met) return met.refusal();
  Peer peer = peer_by(ssl.get());
  std::array<int, 2> pair{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0)
    return Refusal{Errc::exhausted, fmt::format("cannot create a socket for a TLS client: {}", std::strerror(errno))};
  set_nonblocking(pair[0]);
  auto pump = std::make_unique<Pump>(std::move(client), UniqueFd{pair[0]}, std::move(ssl), patience);
  std::unique_ptr<TlsTunnel> tunnel{new TlsTunnel{std::move(pump), pair[1], std::move(peer)}};
  process_loop().post([started = tunnel->pump_.get()] { started->start(); });
  return tunnel;
}

}  // namespace skein
