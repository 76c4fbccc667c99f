// EventSink: a destination of `skein log ship`.
//
// If it is uncertain whether events have arrived, they are sent again, so a sink gets each event at least once. Every
// event has an id (shipped_event.h), by which a receiver can detect repetitions. One thread.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/skein/ship/log_follower.h"

namespace skein::cli {

using EventLines = std::vector<EventLine>;

class EventSink {
 public:
  virtual ~EventSink() = default;
  // On return the destination has accepted all events. unavailable: try again; exhausted: the events, or one of them,
  // are too large for it; other refusals are final.
  virtual Result<void> send(const EventLines& events) = 0;
  // Called once, before the first `send`, with the cursor's position (empty: none). A destination that can be read
  // finds the later events that it has, and does not store them again. Returns the record of its last event if that is
  // one of them.
  virtual LogMark resume_after(const std::string& /*position*/) { return {}; }
};

struct SinkOptions {
  std::string destination;       // "/var/log/events.json", "syslog:", "syslog+tcp://host:port", "loki+https://host" ...
  std::string header_file;       // HTTP: lines "Name: value"; confidential
  std::string secret_file;       // webhook: the key for signatures; confidential
  std::string client_config;     // Kafka, NATS: settings of their clients (client_settings.h); confidential
  std::string certificates;      // HTTP: a directory with *.crt files of authorities
  std::int64_t rotate_size = 0;  // file: bytes; 0: never
  std::uint64_t keep = 5;        // file: number of older files to keep
};
// invalid: the destination or an option is not valid; the text lists the valid ones.
Result<std::unique_ptr<EventSink>> open_sink(const SinkOptions& options);

// The destination for messages and file names. A URL loses its user, path and query, because they may hold a token.
std::string shown_destination(const std::string& destination);

std::unique_ptr<EventSink> file_sink(const SinkOptions& options);
Result<std::unique_ptr<EventSink>> syslog_sink(const SinkOptions& options);
Result<std::unique_ptr<EventSink>> http_sink(const SinkOptions& options);
Result<std::unique_ptr<EventSink>> kafka_sink(const SinkOptions& options);
Result<std::unique_ptr<EventSink>> nats_sink(const SinkOptions& options);

}  // namespace skein::cli
