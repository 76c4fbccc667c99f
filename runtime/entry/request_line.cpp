#include "runtime/entry/request_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein::entry {
namespace {

constexpr std::int64_t kMillisecond_ns = 1'000'000;
constexpr std::uint32_t kClientLeftStatus = 499;  // before the answer; as in the logs of nginx and Traefik
constexpr std::size_t kTimeDigits = 13;
constexpr std::int64_t kTimeMax_ms = INT64_MAX / kMillisecond_ns;
constexpr std::string_view kGapWord = "lost";
constexpr std::string_view kVisibleSigns = " !\"#$%&'()*+,/:;<=>?@[\\]^`{|}";

// A write of up to 4,096 bytes to a pipe is not mixed with those of other workers. Only a host can contain a tab, and
// such a request has no route.
constexpr const char* kRequestLogPart =
    "  log fd@{} len 4000 format raw local0\n  option dontlognull\n  log-format \"{}\"\n";
constexpr std::array kRequestFields{"%[date(0,ms)]",
                                    "%ST",
                                    "%Ta",
                                    "%Td",
                                    "%B",
                                    "%ts",
                                    "%ci",
                                    "%HM",
                                    "%ID",
                                    "%s",
                                    "%[var(txn.scheme)]",
                                    "%HPO",
                                    "%[var(txn.host)]",
                                    "%[var(txn.more)]"};

// HAProxy writes "-" for what is missing.
std::string_view take_field(std::string_view& rest) {
  const std::string_view field = rest.substr(0, rest.find('\t'));
  rest.remove_prefix(std::min(field.size() + 1, rest.size()));
  return field == "-" ? std::string_view{} : field;
}

std::optional<std::int64_t> take_time(std::string_view& rest) {
  const std::string_view field = take_field(rest);
  const auto at_ms = field.size() == kTimeDigits ? parse_number<std::int64_t>(field) : std::nullopt;
  return at_ms && *at_ms > 0 && *at_ms < kTimeMax_ms ? at_ms : std::nullopt;
}

std::string visible(std::string_view text) { return percent_encode(text, kVisibleSigns); }

// HAProxy writes "#20" for a blank in a path.
std::string path_as_url(std::string_view path) {
  std::string text = visible(path);
  std::ranges::replace(text, '#', '%');
  return text;
}

// From HAProxy's "session state at disconnection": who has ended it, and in which phase.
const char* trouble_of(std::string_view ending) {
  if (ending.size() != 2) return "";
  const bool has_answer = ending[1] == 'D' || ending[1] == 'L';
  switch (ending[0]) {
    case 'C':
      return "the client has left";
    case 'c':
      return "the client was silent for too long";
    case 'S':
      if (ending[1] == 'C') return "no task has accepted the connection";
      return has_answer ? "the task has cut its answer off" : "the task has closed the connection without an answer";
    case 's':
      return ending[1] == 'C' ? "no task has accepted the connection" : "the task was silent for too long";
    case 'P':
      return ending[1] == 'R' ? "" : "the proxy has refused the task's answer or the request's body";
    default:
      return "";
  }
}

// "query:BASE64,user-agent:BASE64,"
void add_logged_fields(std::string_view more, LoggedRequest& request) {
  for (const std::string_view field : split_fields<std::string_view>(more, ',')) {
    const std::size_t colon = field.find(':');
    const auto value = colon == field.npos ? std::nullopt : from_base64(field.substr(colon + 1));
    if (!value || value->empty()) continue;
    if (field.starts_with("query:"))
      request.set_query(visible(*value));
    else
      request.add_headers(visible(field.substr(0, colon)) + ": " + visible(*value));
  }
}

std::string_view service_of_key(std::string_view key) { return key.substr(0, key.find('.')); }

bool is_host(std::string_view wanted, std::string_view host) {
  if (!wanted.starts_with("*.")) return host == wanted;
  return host.substr(std::min(host.find('.'), host.size())) == wanted.substr(1);
}

std::optional<IpPrefix> network_typed(const std::string& typed) {
  return typed.contains('/') ? IpPrefix::parse(typed) : IpPrefix::parse_address(typed);
}

}  // namespace

std::string request_log_rules(int fd) { return fmt::format(kRequestLogPart, fd, join_text(kRequestFields, "\\t")); }

std::string logged_fields_rule(const RouteSpec& route) {
  std::string fields;
  for (const std::string& name : route.logged())
    fields += fmt::format("{}:%[{},base64],", name,
                          name == "query" ? "query,bytes(0,600)" : "req.fhdr(" + name + "),bytes(0,240)");
  return fields.empty() ? "" : fmt::format("  http-request set-var-fmt(txn.more) \"{}\"\n", fields);
}

std::optional<RequestLine> parse_request_line(std::string_view line) {
  const std::optional<std::int64_t> at_ms = take_time(line);
  if (!at_ms) return std::nullopt;
  // Each is -1 if the request has not got that far.
  RequestLine out;
  out.at_ms = *at_ms;
  out.status = leading_number<std::uint32_t>(take_field(line));
  out.total_ms = leading_number<std::uint64_t>(take_field(line));
  out.answer_ms = out.total_ms - std::min(out.total_ms, leading_number<std::uint64_t>(take_field(line)));
  for (std::string_view* field : {&out.bytes, &out.ending, &out.client, &out.method, &out.key, &out.server, &out.scheme,
                                  &out.path, &out.host, &out.more})
    *field = take_field(line);
  if (out.ending == "CH" || out.ending == "CC" || out.ending == "CQ") out.status = kClientLeftStatus;
  if (out.method == "<BADREQ>") {
    out.method = out.path = {};
    return out;
  }
  if (out.scheme.empty() || (out.key.empty() && out.path == "/.well-known/skein/health")) return std::nullopt;
  return out;
}

LoggedRequest logged_request(const RequestLine& line) {
  LoggedRequest request;
  request.set_at_ns(line.at_ms * kMillisecond_ns);
  request.set_status(line.status);
  request.set_answer_ms(line.answer_ms);
  request.set_total_ms(line.total_ms);
  request.set_bytes(leading_number<std::uint64_t>(line.bytes));
  request.set_client(visible(line.client));
  request.set_method(visible(line.method));
  request.set_scheme(visible(line.scheme));
  request.set_host(visible(line.host));
  request.set_path(path_as_url(line.path));
  request.set_service_id(visible(service_of_key(line.key)));
  if (line.server.contains('_')) request.set_task_id(visible(line.server.substr(0, line.server.rfind('_'))));
  request.set_trouble(trouble_of(line.ending));
  if (line.method.empty() && request.trouble().empty()) request.set_trouble("it is not valid HTTP");
  if (!line.key.empty()) add_logged_fields(line.more, request);
  return request;
}

std::string gap_line(std::int64_t at_ms, std::uint64_t count) {
  return fmt::format("{}\t{}\t{}\n", at_ms, kGapWord, count);
}

std::optional<RequestGap> parse_gap_line(std::string_view line) {
  const std::optional<std::int64_t> at_ms = take_time(line);
  if (!at_ms || take_field(line) != kGapWord) return std::nullopt;
  RequestGap gap;
  gap.set_until_ns(*at_ms * kMillisecond_ns);
  gap.set_count(leading_number<std::uint64_t>(line));
  return gap;
}

RequestMatcher::RequestMatcher(const RequestSearch& search)
    : filter_{search.filter()},
      service_ids_{search.service_ids().begin(), search.service_ids().end()},
      clients_{network_typed(filter_.client())} {}

bool RequestMatcher::covers(std::int64_t at_ns) const {
  return at_ns >= filter_.since_ns() && (filter_.until_ns() == 0 || at_ns <= filter_.until_ns());
}

bool RequestMatcher::matches(const RequestLine& line) const {
  const auto is_status = [&line](std::uint32_t wanted) { return wanted == line.status || wanted == line.status / 100; };
  const auto is_client = [&] {
    const std::optional<IpPrefix> address = IpPrefix::parse_address(std::string{line.client});
    return address && clients_ && clients_->contains(*address);
  };
  return covers(line.at_ms * kMillisecond_ns) &&
         (filter_.statuses().empty() || std::ranges::any_of(filter_.statuses(), is_status)) &&
         (!filter_.has_slower_ms() || line.answer_ms > filter_.slower_ms()) &&
         (filter_.method().empty() || line.method == filter_.method()) &&
         (filter_.host().empty() || is_host(filter_.host(), line.host)) &&
         (service_ids_.empty() || service_ids_.contains(service_of_key(line.key))) &&
         (filter_.path().empty() || line.path.starts_with(filter_.path()) ||
          (line.path.contains('#') && path_as_url(line.path).starts_with(filter_.path()))) &&
         (filter_.client().empty() || is_client());
}

}  // namespace skein::entry
