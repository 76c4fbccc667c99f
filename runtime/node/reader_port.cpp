#include "runtime/node/reader_port.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <utility>

#include "runtime/http/listener.h"
#include "runtime/http/tls_context.h"
#include "runtime/node/daemon_config.h"

namespace skein {

namespace {

constexpr std::size_t kCatalogConnectionsMax = 2048;  // most of them wait

struct ReaderPortWords {
  const char* flag;
  std::string DaemonConfig::*address;
  const char* path;
};

ReaderPortWords reader_port_words(access::Scope scope) {
  if (scope == AccessToken::CATALOG) return {"--catalog-addr", &DaemonConfig::catalog_addr, "/v1/catalog/services"};
  if (scope == AccessToken::METRICS) return {"--metrics-addr", &DaemonConfig::metrics_addr, "/metrics"};
  return {"--console", &DaemonConfig::console_addr, ""};
}

}  // namespace

void ReaderPort::serve(const ListenerGuard& guard, Answer answer) {
  if (fd < 0) return;
  HttpServer::Options options = guard.for_readers(scope, is_remote, std::move(answer));
  if (scope == AccessToken::CATALOG) options.connections_max = kCatalogConnectionsMax;
  server = std::make_unique<HttpServer>(std::move(options));
  server->accept_on(fd, tls);
  spdlog::info("http: listening for={} url={}://{}{}", access::scope_name(scope), tls ? "https" : "http", address,
               reader_port_words(scope).path);
}

void ReaderPort::stop() const {
  if (server) server->stop();
}

Result<ReaderPort> open_reader_port(const DaemonConfig& config, access::Scope scope) {
  const char* const flag = reader_port_words(scope).flag;
  const std::string& typed = config.*reader_port_words(scope).address;
  if (typed.empty()) return ReaderPort{};
  const auto refused = [flag](const Refusal& why) { return Refusal{Errc::invalid, flag + (": " + why.text)}; };
  const Result<TcpAddress> address = tcp_address(typed);
  if (!address) return refused(address.refusal());
  const bool has_tls = config.tls || config.tls_verify;
  const Result<int> listening = listen_tcp(address->host, address->port, has_tls ? Reach::any : Reach::loopback);
  if (!listening) return refused(listening.refusal());
  ReaderPort port{scope, typed, *listening, nullptr, is_open_to_others(*listening), nullptr};
  // The console has TLS on the loopback if the API has it, because browsers may have been told to expect it.
  if (!port.is_remote && !(has_tls && scope == AccessToken::CONSOLE)) return port;
  const std::string authority = config.tls_verify ? config.tls_ca : "";
  auto tls = TlsContext::open({config.tls_cert, config.tls_key, authority, true});
  if (!tls) {
    ::close(port.fd);
    return refused(tls.refusal());
  }
  port.tls = *std::move(tls);
  return port;
}

}  // namespace skein
