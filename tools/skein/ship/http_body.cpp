#include "tools/skein/ship/http_body.h"

#include <fmt/format.h>
#include <openssl/hmac.h>

#include <array>
#include <map>

#include "events/base/ascii.h"
#include "events/base/clock.h"
#include "events/base/text_encoding.h"
#include "runtime/input/json_text.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

// The event in a CloudEvent, or the line itself.
const Json& event_in(const EventLine& line) { return line.json.contains("data") ? line.json["data"] : line.json; }

std::int64_t time_ns(const EventLine& line) {
  const auto time = parse_rfc3339(event_in(line).value("time", ""));
  return time ? time->ns : 0;
}

// Uses few labels, as Loki recommends; the other fields can be queried with `| json`.
std::string loki_body(const EventLines& events) {
  std::map<std::string, Json> streams;  // by kind of object
  for (const EventLine& event : events) {
    const std::string aggregate = event_in(event).value("aggregate", "");
    const auto [stream, is_new] = streams.try_emplace(aggregate);
    if (is_new)
      stream->second = Json{{"stream", {{"job", "skein"}, {"aggregate", aggregate}}}, {"values", Json::array()}};
    stream->second["values"].push_back(Json::array({std::to_string(time_ns(event)), event.text}));
  }
  Json body{{"streams", Json::array()}};
  for (auto& [aggregate, stream] : streams) body["streams"].push_back(std::move(stream));
  return dump(body);
}

// The document has the id of the event, so that a repeated event is refused instead of stored twice.
std::string bulk_body(const EventLines& events) {
  std::string body;
  for (const EventLine& event : events) {
    const Json head{{"create", {{"_id", shipped_id(event)}}}};
    const Json time{{"@timestamp", event_in(event).value("time", "")}};
    std::string document = dump(time);
    document.back() = ',';
    body += dump(head) + "\n" + document + event.text.substr(1) + "\n";
  }
  return body;
}

std::string splunk_body(const EventLines& events) {
  std::string body;
  for (const EventLine& event : events) {
    const std::int64_t ns = time_ns(event);
    body += fmt::format("{{\"time\":\"{}.{:09}\",\"source\":\"skein\",\"sourcetype\":\"_json\",\"event\":{}}}\n",
                        ns / kSecondNs, ns % kSecondNs, event.text);
  }
  return body;
}

ShipBody webhook_body(const EventLines& events) {
  const bool cloud_events = events.front().json.contains("specversion");
  std::string body;
  for (const EventLine& event : events)
    body += (body.empty() || !cloud_events ? "" : ",") + event.text + (cloud_events ? "" : "\n");
  if (cloud_events) return {"[" + body + "]", "application/cloudevents-batch+json"};
  return {body, "application/x-ndjson"};
}

}  // namespace

ShipBody body_for(Receiver receiver, const EventLines& events) {
  switch (receiver) {
    case Receiver::loki:
      return {loki_body(events), "application/json"};
    case Receiver::elasticsearch:
      return {bulk_body(events), "application/x-ndjson"};
    case Receiver::splunk:
      return {splunk_body(events), "application/json"};
    case Receiver::webhook:
      break;
  }
  return webhook_body(events);
}

std::string path_for(Receiver receiver) {
  constexpr std::array kPaths{"/", "/loki/api/v1/push", "/skein-log/_bulk", "/services/collector/event"};
  return kPaths.at(static_cast<std::size_t>(receiver));
}

// Loki limits the size of a line, and Elasticsearch that of one value in a document. Both answer 400.
Errc refusal_code_of(Receiver receiver, long status, const std::string& text) {
  if (status >= 500 || status == 429 || status == 408) return Errc::unavailable;
  const auto says = [&text](const char* words) { return lower_case(text).find(words) != std::string::npos; };
  const bool too_large = status == 413 || (receiver == Receiver::loki && says("max entry size")) ||
                         (receiver == Receiver::elasticsearch && says(" immense "));
  return too_large ? Errc::exhausted : Errc::invalid;
}

Result<void> check_answer(Receiver receiver, const std::string& body) {
  if (receiver != Receiver::elasticsearch) return {};
  const Json answer = ordered_json_or_null(body, kStoredJson);
  if (!answer.is_object() || !answer.value("errors", false)) return {};
  for (const Json& item : answer.value("items", Json::array())) {
    const Json made = item.value("create", Json::object());
    const int status = made.value("status", 0);
    if (status < 300 || status == 409) continue;  // 409: the event is stored already
    const std::string error = dump(made.value("error", Json::object()));
    return Refusal{refusal_code_of(receiver, status, error), fmt::format("event {}: {}", made.value("_id", ""), error)};
  }
  return {};
}

std::string webhook_key(const std::string& secret) {
  constexpr std::string_view kPrefix = "whsec_";
  if (secret.starts_with(kPrefix))
    if (auto key = from_base64(secret.substr(kPrefix.size()))) return *key;
  return secret;
}

std::string webhook_signature(const std::string& key, const std::string& id, std::int64_t seconds,
                              const std::string& body) {
  const std::string text = fmt::format("{}.{}.", id, seconds) + body;
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  ::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
         text.size(), digest.data(), &size);
  return "v1," + base64({reinterpret_cast<const char*>(digest.data()), size});
}

}  // namespace skein::cli
