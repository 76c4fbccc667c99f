#include "tools/skein/ship/http_body.h"

#include <fmt/format.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <map>

#include "events/base/ascii.h"
#include "events/base/clock.h"
#include "events/base/text.h"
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

bool is_bulk_item(const Json& item) {
  return item.contains("create") && item["create"].contains("status") && item["create"]["status"].is_number_integer() &&
         item["create"]["status"].get<long>() >= 200;
}

Result<void> check_bulk_result(const std::string& body, std::size_t events) {
  const Json answer = ordered_json_or_null(body, kStoredJson);
  if (answer.contains("errors") && answer["errors"] == false && !answer.contains("items")) return {};  // by filter_path
  const Json items = answer.contains("items") ? answer["items"] : Json{};
  if (!items.is_array() || items.size() != events || !std::all_of(items.begin(), items.end(), is_bulk_item))
    return Refusal{Errc::unavailable, "the body is not a result of the Bulk API with a status for each event"};
  for (const Json& item : items) {
    const Json& made = item["create"];
    const long status = made["status"].get<long>();
    if (status < 300 || status == 409) continue;  // 409: the event is stored already
    const std::string error = dump(made.value("error", Json::object()));
    const std::string id = made.contains("_id") && made["_id"].is_string() ? made["_id"].get<std::string>() : "";
    return Refusal{refusal_code_of(Receiver::elasticsearch, status, error), fmt::format("event {}: {}", id, error)};
  }
  return {};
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
  if (status < 400 || status >= 500 || status == 429 || status == 408) return Errc::unavailable;
  const auto says = [&text](const char* words) { return lower_case(text).find(words) != std::string::npos; };
  const bool too_large = status == 413 || (receiver == Receiver::loki && says("max entry size")) ||
                         (receiver == Receiver::elasticsearch && says(" immense "));
  return too_large ? Errc::exhausted : Errc::invalid;
}

Result<void> check_answer(Receiver receiver, const std::string& body, std::size_t events) {
  if (receiver == Receiver::elasticsearch) return check_bulk_result(body, events);
  if (receiver != Receiver::webhook && trimmed(body).starts_with('<'))
    return Refusal{Errc::unavailable, "the body is a web page, not an answer of the API"};
  return {};
}

// Long parts are also hidden one by one, because the receiver may escape the characters between them.
std::string without_url_secrets(std::string text, const std::string& url) {
  constexpr std::size_t kTokenBytesMin = 8;
  const std::string target = url.substr(std::min(url.size(), url.find_first_of("/?", url.find("://") + 3)));
  for (const std::string& whole : {target, target.substr(0, target.find('?'))})
    if (whole.size() > 1) replace_text(text, whole, "***");
  for (std::size_t begin = 0, end = 0; begin < target.size(); begin = end + 1) {
    end = std::min(target.size(), target.find_first_of("/?&=", begin));
    if (end - begin >= kTokenBytesMin) replace_text(text, target.substr(begin, end - begin), "***");
  }
  return text;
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
