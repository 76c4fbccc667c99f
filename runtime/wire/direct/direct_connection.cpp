#include "runtime/wire/direct/direct_connection.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "events/base/host_addresses.h"
#include "events/base/text_encoding.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr std::string_view kTicketPrefix = "direct1-";
constexpr std::size_t kTicketNameBytes = 16, kTicketKeyBytes = 32;  // before they are written in hexadecimal
constexpr std::chrono::seconds kDirectHandshakeTime{5};
constexpr std::chrono::milliseconds kNoTimeLimit{-1};
constexpr std::size_t kTlsRecordBytes = 16384;
constexpr int kUnacknowledgedMs = 5000;  // as gRPC sets it for the stream beside this connection
constexpr int kProbeAfterSeconds = 30, kProbeEverySeconds = 3;

std::string random_ticket_part(std::size_t bytes) {
  std::string drawn(bytes, '\0');
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(drawn.data()), static_cast<int>(bytes)) == 1);
  return hex(drawn);
}

// Returns the key's length; 0 refuses the handshake.
unsigned copy_ticket_key(SSL* tls, const char* /*identity*/, unsigned char* key, unsigned key_max) {
  const std::string& secret = static_cast<const DirectTicket*>(SSL_get_app_data(tls))->key;
  if (secret.size() > key_max) return 0;
  std::ranges::copy(secret, key);
  return static_cast<unsigned>(secret.size());
}

// It has no certificate and trusts none, so only a handshake with the key can succeed.
SSL_CTX* direct_tls_settings() {
  static SSL_CTX* const kSettings = [] {
    SSL_CTX* const made = SSL_CTX_new(TLS_method());
    CHECK(made != nullptr && SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) == 1 &&
          SSL_CTX_set_ciphersuites(made, "TLS_AES_128_GCM_SHA256") == 1);
    SSL_CTX_set_num_tickets(made, 0);
    SSL_CTX_set_options(made, SSL_OP_NO_TICKET);
    SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_read_ahead(made, 1);
    SSL_CTX_set_psk_client_callback(made, [](SSL* tls, const char* /*hint*/, char* identity, unsigned identity_max,
                                             unsigned char* key, unsigned key_max) {
      OPENSSL_strlcpy(identity, "raft", identity_max);
      return copy_ticket_key(tls, identity, key, key_max);
    });
    SSL_CTX_set_psk_server_callback(made, copy_ticket_key);
    return made;
  }();
  return kSettings;
}

void set_socket_option(const UniqueFd& socket, int level, int name, int value) {
  ::setsockopt(socket.get(), level, name, &value, sizeof value);
}

}  // namespace

DirectTicket DirectTicket::draw() {
  return {std::string{kTicketPrefix} + random_ticket_part(kTicketNameBytes), random_ticket_part(kTicketKeyBytes)};
}

std::optional<DirectTicket> DirectTicket::parse(std::string_view text) {
  const std::string_view first = text.substr(0, text.find(' '));
  if (!is_name(first) || text.size() != first.size() + 1 + 2 * kTicketKeyBytes) return std::nullopt;
  return DirectTicket{std::string{first}, std::string{text.substr(first.size() + 1)}};
}

bool DirectTicket::is_name(std::string_view server_name) {
  return server_name.starts_with(kTicketPrefix) && server_name.size() == kTicketPrefix.size() + 2 * kTicketNameBytes;
}

std::shared_ptr<DirectConnection> DirectConnection::dial(const std::string& addr, DirectTicket ticket) {
  const HostPort to = split_host_port(addr);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  if (::getaddrinfo(to.host.c_str(), to.port.c_str(), &hints, &list) != 0) return nullptr;
  const HostAddresses found{list};
  UniqueFd socket{::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket || (::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS))
    return nullptr;
  return std::make_shared<DirectConnection>(std::move(socket), std::move(ticket), Side::sender);
}

DirectConnection::DirectConnection(UniqueFd socket, DirectTicket ticket, Side side)
    : socket_{std::move(socket)}, ticket_{std::move(ticket)}, tls_{SSL_new(direct_tls_settings())} {
  CHECK(tls_ != nullptr);
  SSL_set_bio(tls_, BIO_new_socket(socket_.get(), BIO_NOCLOSE), BIO_new(BIO_s_mem()));
  SSL_set_app_data(tls_, &ticket_);
  set_socket_option(socket_, IPPROTO_TCP, TCP_NODELAY, 1);
  if (side == Side::sender) {
    SSL_set_connect_state(tls_);
    SSL_set_verify(tls_, SSL_VERIFY_PEER, nullptr);
    SSL_set_tlsext_host_name(tls_, ticket_.name.data());
    set_socket_option(socket_, IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs);
    return;
  }
  SSL_set_accept_state(tls_);
  // Probes keep an idle connection in the tables of firewalls, and end one whose sender has vanished.
  set_socket_option(socket_, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_socket_option(socket_, IPPROTO_TCP, TCP_KEEPIDLE, kProbeAfterSeconds);
  set_socket_option(socket_, IPPROTO_TCP, TCP_KEEPINTVL, kProbeEverySeconds);
}

DirectConnection::~DirectConnection() {
  SSL_free(tls_);
  ERR_clear_error();
}

bool DirectConnection::wait_for(short events, std::chrono::milliseconds limit) const {
  pollfd watched{socket_.get(), events, 0};
  int ready = 0;
  do {
    ready = ::poll(&watched, 1, static_cast<int>(limit.count()));
  } while (ready < 0 && errno == EINTR);
  return ready > 0;
}

bool DirectConnection::shake_hands() {
  using std::chrono::steady_clock;
  const auto deadline = steady_clock::now() + kDirectHandshakeTime;
  for (short events = POLLOUT;; events = POLLIN) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now());
    if (left.count() <= 0 || !wait_for(events, left)) return false;
    ERR_clear_error();
    const int outcome = SSL_get_error(tls_, SSL_do_handshake(tls_));
    if (!try_flush() || (outcome != SSL_ERROR_NONE && outcome != SSL_ERROR_WANT_READ)) return false;
    if (outcome == SSL_ERROR_NONE) return SSL_session_reused(tls_) == 1 && ::fcntl(socket_.get(), F_SETFL, 0) == 0;
  }
}

void DirectConnection::abort() const { ::shutdown(socket_.get(), SHUT_RDWR); }

bool DirectConnection::is_closed() const { return wait_for(POLLRDHUP, {}); }

void DirectConnection::add(std::string_view frame) {
  const std::uint32_t length = htonl(static_cast<std::uint32_t>(frame.size()));
  std::string first{reinterpret_cast<const char*>(&length), sizeof length};  // a small frame is one record
  first += frame.substr(0, kTlsRecordBytes - sizeof length);
  frame.remove_prefix(first.size() - sizeof length);
  for (const std::string_view part : {std::string_view{first}, frame})
    if (std::size_t taken = 0; !part.empty() && SSL_write_ex(tls_, part.data(), part.size(), &taken) != 1) abort();
}

bool DirectConnection::try_flush() {
  BIO* const encrypted = SSL_get_wbio(tls_);
  if (const std::size_t more = BIO_ctrl_pending(encrypted); more > 0) {
    unsent_.resize(unsent_.size() + more);
    BIO_read(encrypted, unsent_.data() + unsent_.size() - more, static_cast<int>(more));
    if (more > 4 * kTlsRecordBytes) SSL_set0_wbio(tls_, BIO_new(BIO_s_mem()));  // it never gives memory back
  }
  while (sent_ < unsent_.size()) {
    const ssize_t taken =
        ::send(socket_.get(), unsent_.data() + sent_, unsent_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (taken < 0 && errno != EAGAIN) abort();
    if (taken < 0) return false;
    sent_ += static_cast<std::size_t>(taken);
  }
  std::string{}.swap(unsent_);
  sent_ = 0;
  return true;
}

bool DirectConnection::flush() {
  while (!try_flush())
    if (!wait_for(POLLOUT | POLLRDHUP, kNoTimeLimit) || is_closed()) return false;
  return true;
}

bool DirectConnection::read_exactly(char* into, std::size_t size) {
  for (std::size_t got = 0; size > 0; into += got, size -= got) {
    if (SSL_read_ex(tls_, into, size, &got) == 1) continue;
    if (SSL_get_error(tls_, 0) != SSL_ERROR_WANT_READ) return false;
    got = 0;  // interrupted by a signal
  }
  return true;
}

std::optional<std::string> DirectConnection::receive(std::size_t bytes_max) {
  std::uint32_t length = 0;
  if (!read_exactly(reinterpret_cast<char*>(&length), sizeof length) || ntohl(length) > bytes_max) return std::nullopt;
  std::string frame(ntohl(length), '\0');
  if (!read_exactly(frame.data(), frame.size())) return std::nullopt;
  return frame;
}

}  // namespace skein
