// LogDestination: where a driver that sends logs away sends them to, and what it says of the container.
//
// From the options of syslog, journald and gelf, checked as moby's drivers check them (daemon/logger/{syslog,journald,
// gelf}); the options of the local file are log_settings.h's. Pure; errors: invalid, Docker's texts.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein {

struct LogDestination {
  enum class Form : unsigned char { gelf, journal, syslog_local, syslog_3164, syslog_5424, syslog_5424_micro };
  enum class Carrier : unsigned char { udp, tcp, tls, unix_stream, unix_datagram };
  enum class Packing : unsigned char { none, gzip, zlib };

  Form form = Form::gelf;
  Carrier carrier = Carrier::udp;
  std::string host;  // name or address; of a unix socket: its path
  std::uint16_t port = 0;
  Packing packing = Packing::gzip;  // GELF over UDP
  int packing_level = 1;
  std::int64_t retry_delay_ms = 1000;
  int facility = 3;                      // daemon
  std::string tag = "{{.ID}}";           // {{.Name}}, {{.FullID}}, {{.ImageName}}, {{.ImageID}}, {{.DaemonName}} ...
  std::vector<std::string> labels, env;  // keys that go along
  std::string labels_regex, env_regex;   // one that cannot be compiled chooses nothing
  std::string ca_file, cert_file, key_file;
  bool skip_verify = false;
};

Result<LogDestination> log_destination(const LogDriver& driver);
// For drivers that send nothing: only which labels and variables belong to the lines, and the tag, empty if none is
// set.
Result<LogDestination> log_fields(const LogDriver& driver);

}  // namespace skein
