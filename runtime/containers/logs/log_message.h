// LogMessages: a container's log lines as GELF, syslog or journal messages.
//
// Is: the text and fields of moby's drivers, compression and chunks of GELF over UDP. Is not: sending (log_wire.h).
// Pure. Sources: GELF 1.1; RFC 3164 and 5424; systemd "Native Journal Protocol"; moby daemon/logger.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/containers/container_directory.h"
#include "runtime/containers/logs/log_destination.h"

namespace skein {

class LogMessages {
 public:
  // Longer lines are sent in pieces, as Docker's copier cuts them.
  static constexpr std::size_t kTextMax = 16 * 1024;

  LogMessages(LogDestination destination, const ContainerRecord& container, std::string host);
  // What goes over the wire for one piece of a line, without its newline: a datagram each, or bytes of a stream.
  std::vector<std::string> of(const LogLine& line, std::string_view text) const;

 private:
  using Fields = std::vector<std::pair<std::string, std::string>>;
  std::string gelf(const LogLine& line, std::string_view text) const;
  std::string journal(const LogLine& line, std::string_view text) const;
  std::string syslog(const LogLine& line, std::string_view text) const;

  const LogDestination destination_;
  const std::string host_;
  std::string tag_;
  Fields about_;  // the container, in the form's own words
  Fields extra_;  // labels and variables that were asked for
};

// What `logs --details` shows with each line: the labels and variables that the driver's options name, and a tag.
std::vector<std::pair<std::string, std::string>> log_details(const ContainerRecord& container);
inline constexpr std::size_t kTagBytesMax = std::size_t{16} << 10;
// "{{.Name}}/{{.ID}}" for that container, cut at kTagBytesMax. Unknown words are left as they are.
std::string expand_tag(const std::string& tag, const ContainerRecord& container);
// One datagram, or up to 128 with a GELF chunk header each; none if it is too long for that.
std::vector<std::string> gelf_datagrams(const std::string& message, std::string_view message_id);
std::string packed(const std::string& message, LogDestination::Packing packing, int level);

}  // namespace skein
