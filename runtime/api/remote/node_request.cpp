#include "runtime/api/remote/node_request.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "runtime/api/remote/node_connection.h"
#include "runtime/containers/files/copied_entries.h"
#include "runtime/http/response_reader.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using NodeWait = std::chrono::milliseconds;
constexpr NodeWait kNodeGetTime{5'000}, kNodeFirstSignTime{10'000};
constexpr NodeWait kNodeAnswerTime{600'000};  // between two messages; unpacking an archive can take long
constexpr int kRelayLookMs = 250;             // whether the server stops
constexpr const char* kPathStatHeader = "X-Docker-Container-Path-Stat";

// One request and its response.
class NodeExchange {
 public:
  NodeExchange(std::shared_ptr<Gateway> keep, std::unique_ptr<NodeConnection> connection, bool is_head)
      : keep_{std::move(keep)}, node_{std::move(connection)}, reader_{is_head} {}

  // Drops the bytes if the node has answered already, as it does to refuse an upload.
  Result<void> send(std::string_view bytes) {
    while (!bytes.empty() && !reader_.has_head()) {
      const std::size_t count = std::min(bytes.size(), node_->room());
      node_->send(bytes.substr(0, count));
      bytes.remove_prefix(count);
      if (Result<void> waited = bytes.empty() ? Result<void>{} : await(kNodeAnswerTime); !waited) return waited;
    }
    return {};
  }
  Result<void> upload(BodySource& source) {
    std::string block(kLogMessageBytes, '\0');
    while (!reader_.has_head()) {
      const Result<std::size_t> count = source.read(block.data(), block.size());
      if (!count) return count.refusal();
      Result<void> sent = send(fmt::format("{:x}\r\n{}\r\n", *count, std::string_view{block.data(), *count}));
      if (!sent || *count == 0) return sent;
    }
    return {};
  }
  // Reads the head, and the body too unless it is a stream.
  Result<void> read_answer(NodeWait limit, bool takes_streams) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    while (!reader_.is_done() && !(takes_streams && reader_.has_head() && reader_.is_chunked())) {
      if (body_.size() > Request::kBodyBytesMax) return node_->failure("its answer is too large");
      const auto left = std::chrono::ceil<NodeWait>(deadline - std::chrono::steady_clock::now());
      if (Result<void> waited = await(left); !waited) return waited;
    }
    return {};
  }

  Result<void> relay_stream(OutStream& out) {
    for (bool is_open = out.open(); is_open && out.write(std::exchange(body_, {})); is_open = !out.gone()) {
      if (reader_.is_done()) return {};
      const Result<bool> came = receive(NodeWait{0});
      if (!came) return came.refusal();
      if (!*came) out.wait(node_->fd(), NodeWait{-1});
    }
    return Refusal{Errc::unavailable, "the daemon is stopping, or the client has left"};
  }
  // 0: the end of the body.
  Result<std::size_t> read_stream(OutStream& out, char* into, std::size_t size_max) {
    while (body_.empty() && !reader_.is_done()) {
      if (out.gone()) return Refusal{Errc::unavailable, "the daemon is stopping, or the client has left"};
      const Result<bool> came = receive(NodeWait{0});
      if (!came) return came.refusal();
      if (!*came) out.wait(node_->fd(), NodeWait{-1});
    }
    const std::size_t count = body_.copy(into, size_max);
    body_.erase(0, count);
    return count;
  }
  Result<void> relay_both_ways(Duplex& client) {
    bool client_sends = true;
    while (client.write(std::exchange(node_->received(), {})) && !node_->has_ended() && !client.gone()) {
      const bool reads = client_sends && node_->room() > 0;
      std::array<pollfd, 2> fds{{{client.fd(), static_cast<short>(reads ? POLLIN : 0), 0}, {node_->fd(), POLLIN, 0}}};
      const bool has_early = reads && client.early();
      if (::poll(fds.data(), fds.size(), has_early ? 0 : kRelayLookMs) < 0 && errno != EINTR) break;
      const bool has_input = has_early || (fds[0].revents & POLLIN) != 0;
      if (has_input ? !pass_input(client, client_sends) : fds[0].revents != 0) break;
      if (const Result<bool> came = node_->receive(NodeWait{0}); !came) return came.refusal();
    }
    return {};
  }

  const ResponseReader& answer() const { return reader_; }
  std::string& body() { return body_; }
  Refusal failure(std::string_view what) const { return node_->failure(what); }

 private:
  Result<bool> receive(NodeWait wait) {
    Result<bool> came = node_->receive(wait);
    if (!came) return came;
    if (const Result<void> parsed = reader_.take(node_->received(), body_); !parsed)
      return node_->failure(parsed.refusal().text);
    return came;
  }
  Result<void> await(NodeWait limit) {
    if (!node_->has_answered()) limit = std::min(limit, kNodeFirstSignTime);
    const Result<bool> came = limit.count() > 0 ? receive(limit) : Result<bool>{false};
    if (!came) return came.refusal();
    return *came ? Result<void>{} : node_->failure("it does not answer");
  }
  // False: the client has gone.
  bool pass_input(Duplex& client, bool& client_sends) {
    std::string block(std::min<std::size_t>(node_->room(), kLogMessageBytes), '\0');
    const Result<std::size_t> count = client.read(block.data(), block.size());
    if (!count) return false;
    node_->send({block.data(), *count});
    client_sends = *count > 0 || client.more();
    if (!client_sends) node_->end_input();
    return true;
  }

  const std::shared_ptr<Gateway> keep_;  // for streams, which outlive the handler
  const std::unique_ptr<NodeConnection> node_;
  ResponseReader reader_;
  std::string body_;
};

// The values were parsed as headers, so they have no line breaks.
std::string forwarded_head(const Forwarding& forwarding, const Request& request) {
  std::string head =
      fmt::format("{} {} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n{}: {}\r\n",
                  request.method, forwarding.target, kTaskHeader, forwarding.task_id);
  for (const char* name : {"Content-Type", "User-Agent", "Skein-Reason"})
    if (const std::string value = request.header(name); !value.empty()) head += fmt::format("{}: {}\r\n", name, value);
  return head;
}

Result<void> send_forwarded(NodeExchange& exchange, const Forwarding& forwarding, const Request& request) {
  const std::string head = forwarded_head(forwarding, request);
  if (forwarding.body == Body::archive) {
    const Result<void> sent = exchange.send(head + "Transfer-Encoding: chunked\r\n\r\n");
    return sent ? exchange.upload(*request.body) : sent;
  }
  const Result<std::string> body = request.whole_body();
  if (!body) return body.refusal();
  return exchange.send(fmt::format("{}Content-Length: {}\r\n\r\n{}", head, body->size(), *body));
}

}  // namespace

Result<nlohmann::json> get_from_node(Gateway& gateway, const std::string& node_id, const std::string& target,
                                     const Caller& caller) {
  if (target.find_first_of(" \r\n") != std::string::npos) return invalid("the path of a request has a blank");
  auto connection = NodeConnection::open(gateway, node_id, caller);
  if (!connection) return connection.refusal();
  NodeExchange exchange{nullptr, std::move(*connection), false};
  Result<void> done = exchange.send("GET " + target + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
  if (done) done = exchange.read_answer(kNodeGetTime, false);
  if (!done) return done.refusal();
  nlohmann::json json = json_or_null(exchange.body());
  if (exchange.answer().status() == 200 && !json.is_null()) return json;
  const bool says_why = json.is_object() && json.contains("message") && json["message"].is_string();
  return exchange.failure(says_why ? json["message"].get<std::string>() : "its answer cannot be read");
}

Result<Response> forward_to_node(const Forwarding& forwarding, const Request& request, const Caller& caller) {
  auto connection = NodeConnection::open(*forwarding.gateway, forwarding.node_id, caller);
  if (!connection) return connection.refusal();
  const auto exchange =
      std::make_shared<NodeExchange>(forwarding.gateway, std::move(*connection), request.method == "HEAD");
  Result<void> done = send_forwarded(*exchange, forwarding, request);
  if (done) done = exchange->read_answer(kNodeAnswerTime, true);
  if (!done) return done.refusal();
  const ResponseReader& answer = exchange->answer();
  Response response = plain_response(answer.status(), {}, answer.header("Content-Type"));
  const bool is_archive = forwarding.copied_path && answer.status() < 400;
  if (is_archive && answer.status() != 200) return exchange->failure("its answer is no archive");
  if (answer.status() == 101) {
    response.status = 200;
    response.upgrade = [exchange, on_broken = forwarding.on_broken](Duplex& client) {
      if (const Result<void> relayed = exchange->relay_both_ways(client); !relayed && on_broken)
        on_broken(relayed.refusal());
    };
    return response;
  }
  if (std::string stat = answer.header(kPathStatHeader); !stat.empty())
    response.headers.emplace_back(kPathStatHeader, std::move(stat));
  if (is_archive)
    response.stream = [exchange, path = *forwarding.copied_path](OutStream& out) {
      const auto source = [&](char* into, std::size_t size_max) { return exchange->read_stream(out, into, size_max); };
      return pass_copied_archive(path, source, [&out](std::string_view bytes) { return out.write(bytes); });
    };
  else if (answer.is_chunked())
    response.stream = [exchange](OutStream& out) { return exchange->relay_stream(out); };
  else
    response.body = std::move(exchange->body());
  return response;
}

}  // namespace skein
