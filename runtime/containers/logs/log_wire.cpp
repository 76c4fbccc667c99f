#include "runtime/containers/logs/log_wire.h"

#include <curl/curl.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>

#include "runtime/system/host_paths.h"

namespace skein {
namespace {

using Carrier = LogDestination::Carrier;

int connect_to(const addrinfo& address, int type) {
  const int fd = ::socket(address.ai_family, type | SOCK_CLOEXEC, address.ai_protocol);
  const timeval limit{std::chrono::duration_cast<std::chrono::seconds>(LogWire::kTimeout).count(), 0};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);  // a unix socket waits while its backlog is full
  if (fd >= 0 && ::connect(fd, address.ai_addr, address.ai_addrlen) == 0) return fd;
  if (fd >= 0) ::close(fd);
  return -1;
}

}  // namespace

struct LogWire::Stream {
  CURL* curl = ::curl_easy_init();
  Stream() = default;
  ~Stream() { ::curl_easy_cleanup(curl); }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  CURLcode connect(const LogDestination& to) {
    const bool literal = to.host.find(':') != std::string::npos;
    const auto url = std::string{to.carrier == Carrier::tls ? "https://" : "http://"} +
                     (literal ? "[" + to.host + "]" : to.host) + ":" + std::to_string(to.port);
    ::curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
    ::curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 1L);
    ::curl_easy_setopt(curl, CURLOPT_PROXY, "");
    ::curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    ::curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(kTimeout.count()));
    ::curl_easy_setopt(curl, CURLOPT_CAINFO, to.ca_file.empty() ? system_authorities_file() : to.ca_file.c_str());
    if (!to.cert_file.empty()) ::curl_easy_setopt(curl, CURLOPT_SSLCERT, to.cert_file.c_str());
    if (!to.key_file.empty()) ::curl_easy_setopt(curl, CURLOPT_SSLKEY, to.key_file.c_str());
    ::curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, to.skip_verify ? 0L : 1L);
    ::curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, to.skip_verify ? 0L : 2L);
    return ::curl_easy_perform(curl);
  }
  // The far end never speaks: when there is something to read, it has closed.
  bool closed() const {
    char byte = 0;
    std::size_t count = 0;
    return ::curl_easy_recv(curl, &byte, 1, &count) != CURLE_AGAIN;
  }
};

LogWire::LogWire(const LogDestination& destination) : destination_{destination} {}
LogWire::~LogWire() = default;

Refusal LogWire::trouble(const std::string& why) const {
  const auto port = destination_.port == 0 ? "" : ":" + std::to_string(destination_.port);
  return {Errc::unavailable, "cannot send logs to " + destination_.host + port + ": " + why};
}

Result<void> LogWire::open_socket() {
  if (destination_.carrier == Carrier::udp) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_DGRAM;
    addrinfo* found = nullptr;
    const int code =
        ::getaddrinfo(destination_.host.c_str(), std::to_string(destination_.port).c_str(), &wanted, &found);
    if (code != 0) return trouble(::gai_strerror(code));
    socket_.reset(connect_to(*found, SOCK_DGRAM));
    ::freeaddrinfo(found);
  } else {
    sockaddr_un path{.sun_family = AF_UNIX, .sun_path = {}};
    destination_.host.copy(path.sun_path, sizeof path.sun_path - 1);
    addrinfo address{};
    address.ai_family = AF_UNIX;
    address.ai_addr = reinterpret_cast<sockaddr*>(&path), address.ai_addrlen = sizeof path;
    socket_.reset(connect_to(address, destination_.carrier == Carrier::unix_stream ? SOCK_STREAM : SOCK_DGRAM));
  }
  if (socket_) return {};
  return trouble(::strerror(errno));
}

bool LogWire::is_connected() {
  if (stream_ && sent_ == 0 && !full_since_ && stream_->closed()) stream_.reset();
  return stream_ || socket_;
}

Result<void> LogWire::connect() {
  if (destination_.carrier != Carrier::tcp && destination_.carrier != Carrier::tls) return open_socket();
  auto stream = std::make_unique<Stream>();
  if (const CURLcode code = stream->connect(destination_); code != CURLE_OK) return trouble(::curl_easy_strerror(code));
  stream_ = std::move(stream);
  return {};
}

int LogWire::fd() const {
  curl_socket_t socket = socket_.get();
  if (stream_) ::curl_easy_getinfo(stream_->curl, CURLINFO_ACTIVESOCKET, &socket);
  return socket;
}

Result<std::size_t> LogWire::send_to_socket(std::string_view bytes) {
  const ssize_t count = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (count >= 0) return static_cast<std::size_t>(count);
  if (errno == EAGAIN) return std::size_t{0};
  // Over UDP, the error is that an earlier datagram found no receiver. One that is too large can never be sent.
  if (destination_.carrier == Carrier::udp || errno == EMSGSIZE) return bytes.size();
  return trouble(::strerror(errno));
}

Result<std::size_t> LogWire::send_to_stream(std::string_view bytes) {
  std::size_t count = 0;
  CURLcode code = ::curl_easy_send(stream_->curl, bytes.data(), bytes.size(), &count);
  if (code == CURLE_AGAIN && full_since_ && std::chrono::steady_clock::now() - *full_since_ >= kTimeout)
    code = CURLE_OPERATION_TIMEDOUT;
  if (code == CURLE_OK || code == CURLE_AGAIN) return count;
  return trouble(::curl_easy_strerror(code));
}

Result<bool> LogWire::send(std::string_view message) {
  while (sent_ < message.size()) {
    const std::string_view rest = message.substr(sent_);
    const Result<std::size_t> count = stream_ ? send_to_stream(rest) : send_to_socket(rest);
    if (count && *count == 0) {
      if (!full_since_) full_since_ = std::chrono::steady_clock::now();
      return false;
    }
    full_since_.reset();
    if (!count) {
      stream_.reset();
      socket_.reset();
      sent_ = 0;
      return count.refusal();
    }
    sent_ += *count;
  }
  sent_ = 0;
  return true;
}

}  // namespace skein
