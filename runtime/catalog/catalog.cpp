#include "runtime/catalog/catalog.h"

#include <algorithm>
#include <cstdlib>
#include <future>
#include <utility>

#include "runtime/catalog/dns_reply.h"
#include "runtime/catalog/request_reader.h"
#include "runtime/input/unauthenticated_list.h"

namespace skein::catalog {

static constexpr std::chrono::milliseconds kLookEvery{200};  // whether the daemon is stopping
static constexpr int kLooksForToken = 5;  // the token is checked at every fifth look, and at the end of a wait
static constexpr const char* kTokenLapsed = "the token was removed or has expired";

Catalog::Catalog(CatalogHttp::Guard guard, HeaderList headers)
    : http_{loop_, state_, [this] { return own(); }, std::move(guard), std::move(headers)} {}

Answer Catalog::answer() {
  return [this](Request& request) {
    if (std::strtoull(request.header("Content-Length").c_str(), nullptr, 10) > RequestReader::kBodyBytesMax)
      return error_response(413, RequestReader::body_too_large());
    Request asked = request;
    asked.body = nullptr;      // what would be written is refused unread
    asked.on_login = nullptr;  // these belong to the connection, which may end before the wait
    asked.lapsed = nullptr;
    const auto promise = std::make_shared<std::promise<Response>>();
    std::future<Response> response = promise->get_future();
    http_.ask(std::move(asked), [promise](Response told) { promise->set_value(std::move(told)); });
    const auto has_lapsed = [&request] { return request.lapsed && request.lapsed(); };
    for (int look = 1; response.wait_for(kLookEvery) != std::future_status::ready; ++look) {
      if (ending_) return error_response(503, "the daemon is stopping");
      if (look % kLooksForToken == 0 && has_lapsed()) return error_response(403, kTokenLapsed);
    }
    return has_lapsed() ? error_response(403, kTokenLapsed) : response.get();
  };
}

OwnFacts Catalog::own() const {
  if (!silent_since_) return {node_id_, 0};
  const auto silent = std::chrono::steady_clock::now() - *silent_since_;
  const auto silent_ms = std::chrono::duration_cast<std::chrono::milliseconds>(silent).count();
  return {node_id_, std::max<std::uint64_t>(1, static_cast<std::uint64_t>(silent_ms))};
}

void Catalog::take(std::shared_ptr<const CatalogChanges> changes) {
  loop_.post([this, changes = std::move(changes)] {
    silent_since_.reset();
    const bool begins = changes->complete() && std::exchange(moved_, false);
    if (begins) state_ = {};
    const std::set<std::string> topics = state_.apply(*changes);
    begins ? http_.end_waits() : http_.changed(topics);
  });
}

void Catalog::set_node(const std::string& id) {
  loop_.post([this, id] {
    moved_ = moved_ || (!node_id_.empty() && node_id_ != id);
    node_id_ = id;
  });
}

void Catalog::leader_lost() {
  loop_.post([this] {
    if (!silent_since_) silent_since_ = std::chrono::steady_clock::now();
  });
}

void Catalog::serve_dns(int datagrams, int listening) {
  const auto answer = [this](const std::string& query, bool by_tcp, const mesh::DnsListener::Reply& reply) {
    reply(dns_reply(state_, query, by_tcp, random_));
  };
  loop_.post([this, datagrams, listening, answer] {
    dns_ = mesh::DnsListener::start(loop_, {datagrams, listening, within_open_files(kDnsConnectionsMax, 16), answer});
  });
}

}  // namespace skein::catalog
