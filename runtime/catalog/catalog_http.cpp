#include "runtime/catalog/catalog_http.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <exception>

namespace skein::catalog {
namespace {

// Longest wait for an index that this node has not received yet. Another node may have sent it, and this one will have
// it in a moment; or it belongs to another cluster.
constexpr std::chrono::milliseconds kUnknownIndexWait{1000};
constexpr int kExtraPart = 16;  // at most this part of the wait is added at random, to spread the clients

CatalogAnswer safe_answer(const CatalogState& state, const Request& request, const OwnFacts& own) {
  try {
    return answer(state, request, own);
  } catch (const std::exception& error) {  // thrown by a library; other requests must still be served
    spdlog::error("catalog: request failed error={:?}", std::string_view{error.what()});
    return text_answer(500, "internal error");
  }
}

}  // namespace

CatalogHttp::CatalogHttp(mesh::EventLoop& loop, const CatalogState& state, std::function<OwnFacts()> own, Guard guard,
                         HeaderList headers)
    : loop_{loop},
      state_{state},
      own_{std::move(own)},
      guard_{std::move(guard)},
      headers_{std::move(headers)},
      server_{loop, [this](ClientId client, Request request) { on_request(client, std::move(request)); },
              [this](ClientId client) { end_wait(client); }} {}

void CatalogHttp::ask(Request request, Reply reply) {
  loop_.post([this, request = std::move(request), reply = std::move(reply)] {
    askers_.emplace(++last_asker_, reply);
    on_request(last_asker_, request);
  });
}

bool CatalogHttp::is_due(const CatalogAnswer& answer, const BlockingQuery& query) const {
  if (!answer.can_wait || answer.status >= 500) return true;
  if (!query.hash.empty() && !answer.hash.empty()) return answer.hash != query.hash;
  return query.index == 0 || state_.index_of(answer.topic) > query.index;
}

void CatalogHttp::on_request(ClientId client, Request request) {
  const bool stale = request.target.query.has("stale");
  if (const Result<void> may = guard_ ? guard_(request) : Result<void>{}; !may)
    return send(client, text_answer(403, may.refusal().text), {}, stale);
  const Result<BlockingQuery> query = blocking_query(request.target.query);
  if (!query) return send(client, text_answer(400, query.refusal().text), {}, stale);
  const CatalogAnswer now = safe_answer(state_, request, own_());
  if (is_due(now, *query)) return send(client, now, *query, stale);
  const std::chrono::milliseconds patience =
      query->index > state_.told() ? std::min(query->wait, kUnknownIndexWait) : query->wait;
  const std::chrono::milliseconds extra{
      std::uniform_int_distribution<std::int64_t>{0, patience.count() / kExtraPart}(random_)};
  wait(client, {std::move(request), *query, now.topic, Clock::now() + patience + extra});
}

void CatalogHttp::send(ClientId client, const CatalogAnswer& answer, const BlockingQuery& query, bool stale) {
  const OwnFacts own = own_();
  std::uint64_t index = std::max<std::uint64_t>(1, state_.index_of(answer.topic));
  // The index is from another node or from before a restart: nothing has changed since, and indexes must not decrease.
  if (query.index > index && query.index <= state_.told()) index = query.index;
  Response response;
  response.status = answer.status;
  response.content_type = answer.type;
  response.body = answer.body;
  response.headers = {{"X-Consul-Index", std::to_string(index)},
                      {"X-Consul-KnownLeader", own.silent_ms == 0 ? "true" : "false"},
                      {"X-Consul-LastContact", std::to_string(own.silent_ms)},
                      {"X-Consul-Effective-Consistency", stale ? "stale" : "leader"},
                      {"X-Consul-Default-ACL-Policy", "allow"},
                      {"Vary", "Accept-Encoding"}};
  if (!answer.hash.empty()) response.headers.emplace_back("X-Consul-ContentHash", answer.hash);
  if (!answer.allow.empty()) response.headers.emplace_back("Allow", answer.allow);
  if (auto asker = askers_.extract(client); !asker.empty()) return asker.mapped()(std::move(response));
  response.headers.insert(response.headers.end(), headers_.begin(), headers_.end());
  server_.answer(client, response);
}

// ---- waiting -------------------------------------------------------------------------------------------------------

void CatalogHttp::wait(ClientId client, Waiting waiting) {
  by_topic_[waiting.topic].insert(client);
  deadlines_.emplace(waiting.until, client);
  waiting_[client] = std::move(waiting);
  arm();
}

CatalogHttp::Waiting CatalogHttp::end_wait(ClientId client) {
  auto waiting = waiting_.extract(client);
  if (waiting.empty()) return {};
  deadlines_.erase({waiting.mapped().until, client});
  const auto topic = by_topic_.find(waiting.mapped().topic);
  topic->second.erase(client);
  if (topic->second.empty()) by_topic_.erase(topic);
  return std::move(waiting.mapped());
}

void CatalogHttp::changed(const std::set<std::string>& topics) {
  for (const std::string& topic : topics) {
    const auto clients = by_topic_.find(topic);
    if (clients == by_topic_.end()) continue;
    for (const ClientId client : std::set<ClientId>{clients->second}) {
      const auto waiting = waiting_.find(client);
      if (waiting == waiting_.end()) continue;  // ended while another request was answered
      const CatalogAnswer now = safe_answer(state_, waiting->second.request, own_());
      if (!is_due(now, waiting->second.query)) continue;
      const Waiting ended = end_wait(client);
      send(client, now, ended.query, ended.request.target.query.has("stale"));
    }
  }
}

void CatalogHttp::arm() {
  if (deadlines_.empty() || armed_ <= deadlines_.begin()->first) return;
  armed_ = deadlines_.begin()->first;
  const auto pause = std::chrono::ceil<std::chrono::milliseconds>(armed_ - Clock::now());
  loop_.after(std::max(pause, std::chrono::milliseconds{0}), [this, timer = ++timer_] {
    if (timer == timer_) end_due();
  });
}

void CatalogHttp::end_until(Clock::time_point until) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= until) {
    const ClientId client = deadlines_.begin()->second;
    const Waiting ended = end_wait(client);
    send(client, safe_answer(state_, ended.request, own_()), ended.query, ended.request.target.query.has("stale"));
  }
}

void CatalogHttp::end_due() {
  armed_ = Clock::time_point::max();
  end_until(Clock::now());
  arm();
}

void CatalogHttp::end_waits() { end_until(deadlines_.empty() ? Clock::time_point{} : deadlines_.rbegin()->first); }

}  // namespace skein::catalog
