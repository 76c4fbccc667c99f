// Sends events by HTTP to a webhook, Loki, Elasticsearch or Splunk. Redirects are not followed. Errors name the host,
// not the path or the query, where services such as Slack keep their token.
#include <fmt/format.h>

#include <array>
#include <sstream>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_file.h"
#include "runtime/system/http/http_fetch.h"
#include "tools/skein/ship/http_body.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr std::uint32_t kSinkSilenceSeconds = 30;
constexpr long kLokiBlocks = 260;  // the default of its block_ingestion_status_code: nothing was stored
constexpr std::array kReceivers{std::pair{"loki+", Receiver::loki},
                                std::pair{"elasticsearch+", Receiver::elasticsearch},
                                std::pair{"splunk+", Receiver::splunk}};

struct HttpTarget {
  Receiver receiver = Receiver::webhook;
  images::HttpRequest request;  // without the body
  std::string key;              // for signatures; empty: none
};

Result<void> read_headers(const std::string& path, images::HttpRequest& into) {
  if (path.empty()) return {};
  const auto text = read_text_file(path);
  if (!text) return text.refusal();
  std::istringstream lines{*text};
  for (std::string line; std::getline(lines, line);) {
    const std::size_t colon = line.find(':');
    if (trimmed(line).empty()) continue;
    if (colon == std::string::npos) return Refusal{Errc::invalid, path + ": a line is not a header (\"Name: value\")"};
    if (lower_case(trimmed(line.substr(0, colon))) == "authorization")
      into.authorization = trimmed(line.substr(colon + 1));
    else
      into.headers.push_back(trimmed(line));
  }
  return {};
}

bool has_path(const std::string& url) {
  const std::size_t path = url.find('/', url.find("://") + 3);
  return path != std::string::npos && path + 1 < url.size();
}

Result<HttpTarget> read_target(const SinkOptions& options) {
  HttpTarget target;
  std::string url = options.destination;
  for (const auto& [prefix, receiver] : kReceivers) {
    if (!url.starts_with(prefix)) continue;
    target.receiver = receiver;
    url.erase(0, std::string_view{prefix}.size());
  }
  const std::string origin = images::origin_of(url);
  const std::size_t host = url.find("://");
  if (origin.empty() || host == std::string::npos ||
      url.substr(0, url.find('/', host + 3)).find('@') != std::string::npos)
    return Refusal{Errc::invalid,
                   "the URL is not a destination: use [loki+|elasticsearch+|splunk+]https://HOST[:PORT]/PATH, "
                   "and names and passwords in --header-file"};
  if (!has_path(url)) url = url.substr(0, url.find('/', host + 3)) + path_for(target.receiver);
  target.request.url = url;
  target.request.method = "POST";
  target.request.follows = false;
  target.request.certificates = options.certificates;
  target.request.allow_http = url.starts_with("http://");
  if (auto read = read_headers(options.header_file, target.request); !read) return read.refusal();
  if (options.secret_file.empty()) return target;
  const auto secret = read_bytes(options.secret_file);
  if (!secret) return secret.refusal();
  const auto text = decoded_text(*secret);  // random bytes are a secret as they are
  const std::string key = trimmed(text ? *text : *secret);
  if (key.empty()) return Refusal{Errc::invalid, "there is no secret in " + options.secret_file};
  target.key = webhook_key(key);
  return target;
}

class HttpSink final : public EventSink {
 public:
  explicit HttpSink(HttpTarget target) : target_{std::move(target)} {}

  Result<void> send(const EventLines& events) override {
    images::HttpRequest request = target_.request;
    ShipBody body = body_for(target_.receiver, events);
    request.headers.push_back("Content-Type: " + body.content_type);
    if (!target_.key.empty()) sign(request, events, body.text);
    request.body = std::move(body.text);
    const auto reply = fetch_.run(request);
    if (!reply) return without_path(reply.refusal());
    const Result<void> accepted = check(*reply, events.size());
    if (accepted) return {};
    return Refusal{accepted.refusal().code, fmt::format("{} answered {}: {}", shown_destination(request.url),
                                                        reply->status, accepted.refusal().text)};
  }

 private:
  static constexpr std::size_t kShownBytes = 500;

  Result<void> check(const images::HttpReply& reply, std::size_t events) const {
    const bool is_blocked = target_.receiver == Receiver::loki && reply.status == kLokiBlocks;
    if (reply.status >= 200 && reply.status < 300 && !is_blocked)
      return check_answer(target_.receiver, reply.body, events);
    const Errc code = refusal_code_of(target_.receiver, reply.status, reply.body);
    if (reply.status >= 300 && reply.status < 400) return Refusal{code, redirect_text(reply.header("location"))};
    const bool is_webhook = target_.receiver == Receiver::webhook;
    const std::string text = is_webhook ? without_url_secrets(reply.body, target_.request.url) : reply.body;
    return Refusal{code, text.substr(0, kShownBytes)};
  }
  std::string redirect_text(const std::string& location) const {
    const std::string next = location.empty() ? "" : images::resolved_url(target_.request.url, location);
    const std::string to = next.empty() ? "" : " to a page of " + shown_destination(next);
    return "a redirect" + to + ", which is not followed; if the destination has moved, give its new URL";
  }
  // The errors of HttpFetch name the URL with its path. All of them are worth another attempt.
  Refusal without_path(const Refusal& refusal) const {
    std::string text = refusal.text;
    const std::string url = images::shown_url(target_.request.url);
    if (const std::size_t at = text.find(url); at != std::string::npos)
      text.replace(at, url.size(), shown_destination(url));
    return {Errc::unavailable, text};
  }

  // A repeated request with the same events has the same id, so that the receiver can detect it.
  void sign(images::HttpRequest& request, const EventLines& events, const std::string& body) const {
    const std::string id = "skein_" + events.front().position + "_" + shipped_id(events.back());
    const std::int64_t now =
        std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
    request.headers.push_back("webhook-id: " + id);
    request.headers.push_back("webhook-timestamp: " + std::to_string(now));
    request.headers.push_back("webhook-signature: " + webhook_signature(target_.key, id, now, body));
  }

  const HttpTarget target_;
  images::HttpFetch fetch_{kSinkSilenceSeconds};
};

}  // namespace

Result<std::unique_ptr<EventSink>> http_sink(const SinkOptions& options) {
  auto target = read_target(options);
  if (!target) return target.refusal();
  return std::unique_ptr<EventSink>{std::make_unique<HttpSink>(std::move(*target))};
}

}  // namespace skein::cli
