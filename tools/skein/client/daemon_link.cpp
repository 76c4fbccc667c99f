#include "tools/skein/client/daemon_link.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <vector>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "runtime/api/json/json_out.h"
#include "runtime/input/json_text.h"
#include "runtime/system/host_address.h"
#include "runtime/system/process.h"
#include "tools/skein/client/subprocess.h"

namespace skein::cli {
namespace {

constexpr std::string_view kUnixLink = "unix://", kTcpLink = "tcp://", kSshLink = "ssh://";
constexpr int kLinkTimeoutMs = 30'000;
constexpr std::size_t kLinkPieceBytes = std::size_t{32} << 10;
constexpr std::size_t kUpgradeAnswerBytesMax = std::size_t{64} << 10;

Refusal link_failure(std::string why) { return {Errc::unavailable, std::move(why)}; }
Refusal link_failure(int error) { return link_failure(std::generic_category().message(error)); }

std::string last_tls_error() {
  const unsigned long error = ::ERR_get_error();
  const char* reason = ::ERR_reason_error_string(error);
  ::ERR_clear_error();
  if (ERR_SYSTEM_ERROR(error)) return std::generic_category().message(ERR_GET_REASON(error));
  return reason != nullptr ? reason : "";
}

// A shell on the other machine reads the path, and ssh takes a word that begins with a hyphen for an option.
bool is_plain_ssh_word(std::string_view word, std::string_view signs) {
  return !word.starts_with('-') && std::ranges::all_of(word, [&](char c) {
    return is_alphanumeric(c) || signs.find(c) != std::string_view::npos;
  });
}

Result<std::vector<std::string>> ssh_words_for(const std::string& address) {
  const std::string rest = address.substr(kSshLink.size());
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  const std::size_t at = rest.rfind('@', slash);
  const std::string user = at == std::string::npos ? "" : rest.substr(0, at);
  const HostPort machine = split_host_port(rest.substr(at + 1, slash - (at + 1)));  // npos + 1 is 0
  const std::string path = rest.substr(slash);
  if (machine.host.empty() || !is_plain_ssh_word(user, "._-@") || !is_plain_ssh_word(machine.host, "._-:%") ||
      !std::ranges::all_of(machine.port, is_digit) || !is_plain_ssh_word(path, "._-/"))
    return invalid("unable to parse host: use ssh://[USER@]HOST[:PORT][/PATH], without a password", Detail::no_daemon);
  std::vector<std::string> words{"ssh", "-T", "-o", "ConnectTimeout=30"};
  if (!user.empty()) words.insert(words.end(), {"-l", user});
  if (!machine.port.empty()) words.insert(words.end(), {"-p", machine.port});
  words.insert(words.end(), {"--", machine.host, "skein"});
  if (path.size() > 1) words.insert(words.end(), {"--host", "unix://" + path});
  words.insert(words.end(), {"system", "dial-stdio"});
  return words;
}

Refusal refusal_of_upgrade(const std::string& answer) {
  const std::string status = answer.substr(std::min(answer.find(' '), answer.size()), 5);
  if (status == " 404 ") return link_failure("it is not Skein");
  const std::string body = answer.substr(answer.find("\r\n\r\n") + 4);
  const Json json = ordered_json_or_null(body);
  const bool is_told = json.is_object() && json.contains("message") && json["message"].is_string();
  return link_failure(is_told ? json["message"].get<std::string>() : "status" + status + last_line(body));
}

}  // namespace

Result<void> check_address(const DaemonAddress& address) {
  if (address.host.starts_with(kSshLink)) {
    const auto words = ssh_words_for(address.host);
    return words ? Result<void>{} : words.refusal();
  }
  for (const std::string_view scheme : {kUnixLink, kTcpLink})
    if (address.host.starts_with(scheme) && address.host.size() > scheme.size()) return {};
  return invalid("unable to parse host \"" + address.host + "\": use unix://PATH, tcp://HOST:PORT or ssh://USER@HOST",
                 Detail::no_daemon);
}

Result<UniqueFd> connect_unix_socket(const std::string& path) {
  UniqueFd fd{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof address.sun_path) return link_failure(ENAMETOOLONG);
  path.copy(address.sun_path, path.size());
  if (!fd || ::connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return link_failure(errno);
  return fd;
}

Result<std::unique_ptr<DaemonLink>> DaemonLink::open(const DaemonAddress& address, int stop_fd) {
  std::unique_ptr<DaemonLink> link{new DaemonLink{stop_fd}};
  if (address.host.starts_with(kUnixLink)) {
    Result<UniqueFd> fd = connect_unix_socket(address.host.substr(kUnixLink.size()));
    if (!fd) return fd.refusal();
    link->socket_ = *std::move(fd);
    return link;
  }
  const Result<void> opened =
      address.host.starts_with(kSshLink) ? link->start_ssh(address.host) : link->connect_tcp(address);
  if (!opened) return opened.refusal();
  return link;
}

DaemonLink::~DaemonLink() {
  ::SSL_free(ssl_);
  socket_.reset();
  if (ssh_ <= 0) return;
  ::kill(ssh_, SIGTERM);
  (void)wait_for(ssh_);
}

Result<void> DaemonLink::connect_tcp(const DaemonAddress& address) {
  const std::string rest = address.host.substr(kTcpLink.size());
  HostPort to = split_host_port(rest.substr(0, rest.find('/')));
  if (to.host.empty()) to.host = "localhost";
  if (to.port.empty()) to.port = address.tls ? "2376" : "2375";
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(to.host.c_str(), to.port.c_str(), &hints, &found); error != 0)
    return link_failure(::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{found, ::freeaddrinfo};
  int error = EHOSTUNREACH;
  for (const addrinfo* each = found; each != nullptr && error != 0; each = each->ai_next) {
    socket_.reset(::socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    socklen_t size = sizeof error;
    if (::connect(socket_.get(), each->ai_addr, each->ai_addrlen) != 0 && errno != EINPROGRESS)
      error = errno;
    else if (!wait(POLLOUT, kLinkTimeoutMs) || ::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0)
      error = ETIMEDOUT;
  }
  if (error != 0) return link_failure(error);
  const int on = 1;
  ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  return address.tls ? start_tls(*address.tls, to.host) : Result<void>{};
}

Result<void> DaemonLink::start_tls(const DaemonTls& tls, const std::string& host) {
  const std::unique_ptr<SSL_CTX, decltype(&::SSL_CTX_free)> owner{::SSL_CTX_new(::TLS_client_method()), ::SSL_CTX_free};
  SSL_CTX* const context = owner.get();
  const auto unreadable = [](const std::string& file) {
    return invalid("cannot use " + file + ": " + last_tls_error());
  };
  if (context == nullptr) return link_failure(ENOMEM);
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  ::SSL_CTX_set_verify(context, tls.verifies ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (tls.verifies && tls.ca.empty()) ::SSL_CTX_set_default_verify_paths(context);
  if (tls.verifies && !tls.ca.empty() && ::SSL_CTX_load_verify_file(context, tls.ca.c_str()) != 1)
    return unreadable(tls.ca);
  if (!tls.cert.empty() && ::SSL_CTX_use_certificate_chain_file(context, tls.cert.c_str()) != 1)
    return unreadable(tls.cert);
  if (!tls.key.empty() && ::SSL_CTX_use_PrivateKey_file(context, tls.key.c_str(), SSL_FILETYPE_PEM) != 1)
    return unreadable(tls.key);
  ssl_ = ::SSL_new(context);
  if (ssl_ == nullptr || ::SSL_set_fd(ssl_, socket_.get()) != 1) return link_failure(ENOMEM);
  if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(ssl_), host.c_str()) != 1) {
    std::string name = host;
    if (::SSL_set1_host(ssl_, name.c_str()) != 1) return invalid("invalid host name " + host);
    ::SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  }
  ::ERR_clear_error();
  for (ssize_t done = 0; (done = tls_outcome(::SSL_connect(ssl_))) <= 0;) {
    if (const long check = ::SSL_get_verify_result(ssl_); done < 0 && tls.verifies && check != X509_V_OK)
      return link_failure(std::string{"its certificate is not accepted: "} + ::X509_verify_cert_error_string(check));
    if (done < 0) return why_ended();
    if (!wait(tls_awaits_, kLinkTimeoutMs)) return link_failure(ETIMEDOUT);
  }
  return {};
}

Result<void> DaemonLink::start_ssh(const std::string& host) {
  const auto words = ssh_words_for(host);
  if (!words) return words.refusal();
  std::array<int, 2> pair{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) return link_failure(errno);
  socket_.reset(pair[0]);
  const UniqueFd its_end{pair[1]};
  ssh_errors_.reset(::memfd_create("ssh", MFD_CLOEXEC));
  std::vector<std::string> variables;
  for (char** each = environ; *each != nullptr; ++each) variables.emplace_back(*each);
  sigset_t none, blocked;  // ssh inherits the signal mask, and has to end by Ctrl-C
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, &blocked);
  ssh_ = start_program(*words, variables, {{pair[1], 0}, {pair[1], 1}, {ssh_errors_.get(), 2}}, {SIGTERM});
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  if (ssh_ < 0) return link_failure("cannot start ssh: " + link_failure(-ssh_).text);
  return {};
}

ssize_t DaemonLink::tls_outcome(int result) {
  const int error = ::SSL_get_error(ssl_, result);
  tls_awaits_ = error == SSL_ERROR_WANT_WRITE ? POLLOUT : POLLIN;
  if (result > 0) return result;
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return 0;
  if (const std::string why = last_tls_error(); !why.empty() && tls_error_.empty()) tls_error_ = "TLS: " + why;
  return -1;
}

ssize_t DaemonLink::receive(char* into, std::size_t size) {
  if (ssl_ != nullptr) return tls_outcome(::SSL_read(ssl_, into, static_cast<int>(size)));
  const ssize_t count = ::recv(socket_.get(), into, size, MSG_DONTWAIT);
  return count > 0 ? count : count < 0 && errno == EAGAIN ? 0 : -1;
}

ssize_t DaemonLink::send(std::string_view bytes) {
  if (ssl_ != nullptr) return tls_outcome(::SSL_write(ssl_, bytes.data(), static_cast<int>(bytes.size())));
  const ssize_t count = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return count < 0 && errno == EAGAIN ? 0 : count;
}

void DaemonLink::end_sending() {
  if (ssl_ == nullptr) return (void)::shutdown(socket_.get(), SHUT_WR);
  while (::SSL_shutdown(ssl_) < 0 && tls_outcome(-1) == 0 && tls_awaits_ == POLLOUT && wait(POLLOUT, -1)) continue;
}

bool DaemonLink::wait(short events, int timeout_ms) const {
  std::array<pollfd, 2> ends{{{socket_.get(), events, 0}, {stop_fd_, POLLIN, 0}}};
  while (::poll(ends.data(), ends.size(), timeout_ms) < 0 && errno == EINTR) continue;
  return ends[0].revents != 0 && ends[1].revents == 0;
}

Refusal DaemonLink::why_ended() const {
  std::string why = tls_error_;
  if (ssh_errors_) why = last_line(read_text(fmt::format("/proc/self/fd/{}", ssh_errors_.get())));
  return link_failure(why.empty() ? "it has closed the connection" : why);
}

// The head is read byte by byte, because gRPC begins to send right behind it.
Result<void> DaemonLink::upgrade_to_calls() {
  std::string_view request = "POST /skein/v1/control HTTP/1.1\r\nHost: localhost\r\nUser-Agent: skein/" SKEIN_VERSION
                             "\r\nConnection: Upgrade, close\r\nUpgrade: tcp\r\nContent-Length: 0\r\n\r\n";
  for (ssize_t count = 0; !request.empty() && wait(POLLOUT, kLinkTimeoutMs) && (count = send(request)) >= 0;)
    request.remove_prefix(static_cast<std::size_t>(count));
  std::string answer;
  while (answer.size() < kUpgradeAnswerBytesMax) {
    char byte = 0;
    const ssize_t count = receive(&byte, 1);
    if (count < 0) break;
    if (count == 0 && !wait(POLLIN, kLinkTimeoutMs)) return link_failure(ETIMEDOUT);
    if (count > 0) answer += byte;
    if (answer.starts_with("HTTP/1.1 101") && answer.ends_with("\r\n\r\n")) return {};
  }
  return answer.find("\r\n\r\n") == std::string::npos ? why_ended() : refusal_of_upgrade(answer);
}

// Neither direction waits for the other, unless `out` is a blocking descriptor.
Result<void> DaemonLink::pass(int in, int out) {
  std::array<char, kLinkPieceBytes> up{}, down{};
  std::string_view for_daemon, for_client;
  bool has_answered = false;
  while (true) {
    const ssize_t sent = for_daemon.empty() ? 0 : send(for_daemon);
    for_daemon.remove_prefix(sent < 0 ? for_daemon.size() : static_cast<std::size_t>(sent));  // its answer says why
    const ssize_t got = for_client.empty() ? receive(down.data(), down.size()) : 0;
    if (got < 0) return has_answered ? Result<void>{} : why_ended();
    if (got > 0) for_client = {down.data(), static_cast<std::size_t>(got)};
    has_answered = has_answered || got > 0;
    const auto events = static_cast<short>((for_client.empty() ? POLLIN : 0) | (for_daemon.empty() ? 0 : POLLOUT));
    std::array<pollfd, 4> ends{{{for_daemon.empty() ? in : -1, POLLIN, 0},
                                {out, static_cast<short>(for_client.empty() ? 0 : POLLOUT), 0},
                                {events != 0 ? socket_.get() : -1, events, 0},
                                {stop_fd_, POLLIN, 0}}};
    if (::poll(ends.data(), ends.size(), -1) < 0) continue;
    if (ends[3].revents != 0 || (ends[1].revents & (POLLHUP | POLLERR)) != 0) return {};
    if (ends[1].revents != 0) {
      const ssize_t count = ::write(out, for_client.data(), for_client.size());
      if (count < 0 && errno != EAGAIN) return {};
      if (count > 0) for_client.remove_prefix(static_cast<std::size_t>(count));
    }
    if (ends[0].revents == 0) continue;
    const ssize_t count = ::read(in, up.data(), up.size());
    if (count > 0) for_daemon = {up.data(), static_cast<std::size_t>(count)};
    if (count > 0 || (count < 0 && errno == EAGAIN)) continue;
    in = -1;
    end_sending();
  }
}

}  // namespace skein::cli
