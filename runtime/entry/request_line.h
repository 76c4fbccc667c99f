// The line that HAProxy writes for each request, and that the request log stores (docs/dev/design/requests.md). Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "events/domain/ip_prefix.h"
#include "events/proto/requests.pb.h"
#include "events/proto/routes.pb.h"

namespace skein::entry {

// For HAProxy's configuration: the rules of the frontend, which logs to `fd`, and those of a route's backend.
std::string request_log_rules(int fd);
std::string logged_fields_rule(const RouteSpec& route);

// The texts point into the line, and may have any bytes. A request that HAProxy could not read has only a client.
struct RequestLine {
  std::int64_t at_ms = 0;
  std::uint32_t status = 0;
  std::uint64_t answer_ms = 0, total_ms = 0;
  std::string_view bytes, ending, client, method, key, server, scheme, path, host,
      more;  // `key` is empty without a route
};
// nullopt: it is no request of a client, but a message of HAProxy, a health check, or a request that a former worker
// has passed on.
std::optional<RequestLine> parse_request_line(std::string_view line);
LoggedRequest logged_request(const RequestLine& line);

// The line that stands for requests that were not stored.
std::string gap_line(std::int64_t at_ms, std::uint64_t count);
std::optional<RequestGap> parse_gap_line(std::string_view line);

class RequestMatcher {
 public:
  explicit RequestMatcher(const RequestSearch& search);
  bool matches(const RequestLine& line) const;
  bool covers(std::int64_t at_ns) const;

 private:
  const RequestFilter filter_;
  const std::set<std::string, std::less<>> service_ids_;
  const std::optional<IpPrefix> clients_;
};

}  // namespace skein::entry
