#include "runtime/http/tls_tunnel.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <poll.h>
#include <strings.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string_view>
#include <system_error>
#include <thread>

#include "events/base/unique_fd.h"
#include "runtime/http/tls_context.h"

namespace skein {
namespace {

using SslPtr = std::unique_ptr<SSL, decltype(&SSL_free)>;

constexpr std::chrono::seconds kLingerMax{1};
constexpr std::size_t kPieceBytes = 32 * 1024;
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
  std::array<char, kPieceBytes> piece_;
  std::size_t begin_ = 0, end_ = 0;
};

}  // namespace

struct TlsTunnel::Pump {
  Pump(UniqueFd its_client, UniqueFd its_plain, SslPtr its_ssl, std::chrono::milliseconds its_patience)
      : client{std::move(its_client)}, plain{std::move(its_plain)}, ssl{std::move(its_ssl)}, patience{its_patience} {}

  void run();
  void pass_in();   // from the client, until it would block
  void pass_out();  // to the client, until it would block
  void end_out();
  void wait();
  bool is_abandoned() const;
  // Stores the event that a call on `ssl` needs. False: the call has failed.
  bool waits(int result) {
    const short events = awaited(ssl.get(), result);
    client_events = static_cast<short>(client_events | events);
    return events != 0;
  }

  const UniqueFd client, plain;
  const SslPtr ssl;
  const std::chrono::milliseconds patience;
  std::chrono::steady_clock::time_point last_sent = std::chrono::steady_clock::now();
  Flow in, out;
  bool in_open = true, out_open = true;
  bool out_ended = false;                     // the server has sent everything; the client is to be told
  short client_events = 0, plain_events = 0;  // poll() events for the next step
  std::thread thread;
};

void TlsTunnel::Pump::pass_in() {
  while (in_open) {
    if (in.is_empty()) {
      ERR_clear_error();
      const int count = SSL_read(ssl.get(), in.room(), kPieceBytes);
      if (count > 0) {
        in.filled(static_cast<std::size_t>(count));
      } else if (waits(count)) {
        return;
      } else {  // the client has closed its direction or the connection
        in_open = false;
        ::shutdown(plain.get(), SHUT_WR);
      }
    } else {
      const ssize_t count = ::send(plain.get(), in.bytes().data(), in.bytes().size(), MSG_NOSIGNAL);
      if (count >= 0) {
        in.taken(static_cast<std::size_t>(count));
      } else if (errno == EAGAIN) {
        plain_events |= POLLOUT;
        return;
      } else {
        in_open = false;  // the server reads no more; its data for the client is still sent
      }
    }
  }
}

void TlsTunnel::Pump::pass_out() {
  while (out_open) {
    if (!out.is_empty()) {
      ERR_clear_error();
      const int count = SSL_write(ssl.get(), out.bytes().data(), static_cast<int>(out.bytes().size()));
      if (count > 0) last_sent = std::chrono::steady_clock::now();
      if (count > 0)
        out.taken(static_cast<std::size_t>(count));
      else if (waits(count))
        return;
      else
        in_open = out_open = false;
    } else if (out_ended) {
      return end_out();
    } else {
      const ssize_t count = ::recv(plain.get(), out.room(), kPieceBytes, 0);
      if (count < 0 && errno == EAGAIN) {
        plain_events |= POLLIN;
        return;
      }
      out_ended = count <= 0;
      out.filled(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
  }
}

// Sends a TLS close message only, so the client may continue to send.
void TlsTunnel::Pump::end_out() {
  ERR_clear_error();
  const int told = SSL_shutdown(ssl.get());
  if (told < 0 && waits(told)) return;
  out_open = false;
}

// The server has closed its end, and the client does not read the rest.
bool TlsTunnel::Pump::is_abandoned() const {
  if (std::chrono::steady_clock::now() - last_sent < patience) return false;
  pollfd entry{plain.get(), 0, 0};
  return ::poll(&entry, 1, 0) > 0 && (entry.revents & POLLHUP) != 0;
}

// poll() always reports a closed socket, even without requested events. So the plain socket is left out while data from
// it is still being sent to the client.
void TlsTunnel::Pump::wait() {
  const bool asks_plain = plain_events != 0 || !out_open;
  pollfd entries[2] = {{client.get(), client_events, 0}, {asks_plain ? plain.get() : -1, plain_events, 0}};
  const bool is_blocked = (client_events & POLLOUT) != 0;
  while (::poll(entries, 2, is_blocked ? static_cast<int>(patience.count()) : -1) < 0 && errno == EINTR) {
  }
  const bool reads_client = in_open && in.is_empty();  // reading detects that the client has closed
  const bool client_gone =
      (entries[0].revents & POLLERR) != 0 || ((entries[0].revents & POLLHUP) != 0 && !reads_client);
  const bool plain_gone = !out_open && (entries[1].revents & (POLLERR | POLLHUP)) != 0;
  if (client_gone || plain_gone || (is_blocked && (entries[0].revents & POLLOUT) == 0 && is_abandoned()))
    in_open = out_open = false;
}

void TlsTunnel::Pump::run() {
  while (in_open || out_open) {
    client_events = plain_events = 0;
    pass_in();
    pass_out();
    if (in_open || out_open) wait();
  }
  ::shutdown(plain.get(), SHUT_RDWR);
  ::shutdown(client.get(), SHUT_WR);
}

TlsTunnel::TlsTunnel(std::unique_ptr<Pump> pump, int plain_end, Peer peer)
    : pump_{std::move(pump)}, plain_end_{plain_end}, peer_{std::move(peer)} {}

TlsTunnel::~TlsTunnel() {
  if (pump_->thread.joinable()) pump_->thread.join();
}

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
  try {
    tunnel->pump_->thread = std::thread{[pump = tunnel->pump_.get()] { pump->run(); }};
  } catch (const std::system_error& error) {
    ::close(pair[1]);
    return Refusal{Errc::exhausted, fmt::format("cannot create a thread for a TLS client: {}", error.what())};
  }
  return tunnel;
}

}  // namespace skein
