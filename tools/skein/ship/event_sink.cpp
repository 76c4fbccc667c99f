#include "tools/skein/ship/event_sink.h"

#include "tools/skein/format/text_format.h"

namespace skein::cli {

std::string shown_destination(const std::string& destination) {
  if (destination.starts_with('/')) return destination;
  const std::size_t slash = destination.find('/');
  const std::size_t host = slash != std::string::npos && destination.substr(slash, 2) == "//" ? slash + 2 : 0;
  std::string shown = destination.substr(0, destination.find_first_of("/?#", host));
  if (const std::size_t at = shown.rfind('@'); at != std::string::npos && at >= host) shown.erase(host, at + 1 - host);
  return shown;
}

Result<std::unique_ptr<EventSink>> open_sink(const SinkOptions& options) {
  const std::string& to = options.destination;
  if (to.starts_with('/')) return file_sink(options);
  if (to.starts_with("syslog:") || to.starts_with("syslog+")) return syslog_sink(options);
  if (to.starts_with("kafka://")) return kafka_sink(options);
  if (to.starts_with("nats://") || to.starts_with("nats+tls://")) return nats_sink(options);
  if (to.find("http://") != std::string::npos || to.find("https://") != std::string::npos) return http_sink(options);
  return Refusal{Errc::invalid,
                 in_quotes(shown_destination(to)) +
                     " is not a destination: use the absolute path of a file, syslog:, syslog+tcp://HOST:PORT, "
                     "kafka://HOST:PORT/TOPIC, nats://HOST:PORT/SUBJECT, or https://HOST/PATH, for some systems with "
                     "loki+, elasticsearch+ or splunk+ before"};
}

}  // namespace skein::cli
