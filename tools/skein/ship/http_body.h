// Converts events to requests for Loki, Elasticsearch, Splunk and webhooks, and checks the responses. Pure; any thread.
#pragma once
#include <string>

#include "tools/skein/ship/event_sink.h"

namespace skein::cli {

enum class Receiver : unsigned char { webhook, loki, elasticsearch, splunk };

struct ShipBody {
  std::string text, content_type;
};
ShipBody body_for(Receiver receiver, const EventLines& events);

// The default path, for destinations without one.
std::string path_for(Receiver receiver);

// What a status of 300 or more means, in the terms of EventSink::send. `text`: the body of the response.
Errc refusal_code_of(Receiver receiver, long status, const std::string& text);

// Checks the body of a 2xx response to `events` events. Elasticsearch must report a status for each. unavailable: try
// again, also if the body is not that of the receiver, such as a proxy's login page.
Result<void> check_answer(Receiver receiver, const std::string& body, std::size_t events);

// `text` without the path and the query of `url`, which a receiver may repeat in an error page.
std::string without_url_secrets(std::string text, const std::string& url);

// The signature of a webhook request, as defined by standardwebhooks.com: HMAC-SHA256 of "<id>.<seconds>.<body>".
std::string webhook_signature(const std::string& key, const std::string& id, std::int64_t seconds,
                              const std::string& body);
// Decodes "whsec_<base64>"; otherwise returns the bytes themselves.
std::string webhook_key(const std::string& secret);

}  // namespace skein::cli
