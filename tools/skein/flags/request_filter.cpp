#include "tools/skein/flags/request_filter.h"

#include <algorithm>
#include <cctype>

#include "events/base/duration.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "events/domain/ip_prefix.h"

namespace skein::cli {
namespace {

Refusal wrong_request_flag(const char* flag, const std::string& typed, const char* expected) {
  return invalid("invalid argument \"" + typed + "\" for \"" + flag + "\" flag: expected " + expected);
}

Result<std::uint32_t> status_typed(const std::string& typed) {
  const bool is_class = lower_case(typed).ends_with("xx");
  const auto number = parse_number<std::uint32_t>(is_class ? typed.substr(0, 1) : typed).value_or(0);
  if (typed.size() == 3 && (is_class ? number >= 1 && number <= 5 : number >= 100)) return number;
  return wrong_request_flag("--status", typed, "a status such as 404, or a class such as 5xx");
}

// As clients send it.
std::string path_typed(const std::string& typed) { return percent_encode(typed, "!$%&'()*+,/:;=@[]^`{|}\\<>"); }

// The name of a service has no dot, colon or slash.
Result<void> put_request_subject(const std::string& typed, RequestQuestion& question) {
  if (typed.find_first_of(".:/") == std::string::npos) {
    question.set_service(bounded_text(typed, typed.size()));
    return {};
  }
  std::string url = typed.substr(0, typed.find_first_of("?#"));
  if (const std::size_t scheme = url.find("://"); scheme != url.npos) url.erase(0, scheme + 3);
  std::string host = lower_case(url.substr(0, url.find_first_of(":/")));
  if (host.ends_with('.')) host.pop_back();
  if (!is_alphanumeric_or(host, "*-_.")) return invalid("invalid host \"" + host + "\": expected a name in ASCII");
  question.mutable_filter()->set_host(host);
  question.mutable_filter()->set_path(path_typed(url.substr(std::min(url.find('/'), url.size()))));
  return {};
}

}  // namespace

Result<RequestQuestion> request_question(const RequestFlags& flags) {
  RequestQuestion question;
  if (const Result<void> put = put_request_subject(flags.typed, question); !put) return put.refusal();
  RequestFilter& filter = *question.mutable_filter();
  for (const std::string& list : flags.statuses)
    for (const std::string& typed : split_items(list, ", ")) {
      const Result<std::uint32_t> status = status_typed(typed);
      if (!status) return status.refusal();
      filter.add_statuses(*status);
    }
  if (!flags.path.empty()) {
    if (!flags.path.starts_with('/') || flags.path.contains('?'))
      return wrong_request_flag("--path", flags.path, "the beginning of a path without a query, such as /api");
    if (filter.path().size() > 1) return invalid("give a path either after the host or by --path");
    filter.set_path(path_typed(flags.path));
  }
  if (!flags.slower.empty()) {
    const Result<std::int64_t> ns = parse_duration(flags.slower);
    if (!ns || *ns < 0) return wrong_request_flag("--slower", flags.slower, "a time with its unit, such as 500ms");
    filter.set_slower_ms(static_cast<std::uint64_t>(*ns / 1'000'000));
  }
  if (!is_alphanumeric_or(flags.method, "-_"))
    return wrong_request_flag("--method", flags.method, "a word such as POST");
  for (const char c : flags.method) *filter.mutable_method() += static_cast<char>(std::toupper(c));
  if (!flags.client.empty() && !IpPrefix::parse(flags.client) && !IpPrefix::parse_address(flags.client))
    return wrong_request_flag("--client", flags.client, "an address, or a network such as 10.0.0.0/8");
  filter.set_client(flags.client);
  return question;
}

}  // namespace skein::cli
