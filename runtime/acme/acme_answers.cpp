#include "runtime/acme/acme_answers.h"

#include <algorithm>
#include <optional>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "runtime/acme/jws.h"
#include "runtime/input/json_text.h"

namespace skein::acme {
namespace {

using nlohmann::json;

constexpr std::string_view kErrorUrn = "urn:ietf:params:acme:error:";
constexpr std::int64_t kRetrySecondsMax = 365 * 86'400;

json answer_document(std::string_view body) { return json_or_null(body, {kAnswerBytesMax, 50'000, 20, false}); }

const json& member_of(const json& object, const char* key) {
  static const json none;
  const auto found = object.find(key);
  return found == object.end() ? none : *found;
}

const json& list_in(const json& object, const char* key) {
  static const json none = json::array();
  const json& list = member_of(object, key);
  return list.is_array() ? list : none;
}

std::string text_of_value(const json& value) { return value.is_string() ? value.get<std::string>() : std::string{}; }
std::string text_in(const json& object, const char* key) { return text_of_value(member_of(object, key)); }
std::string url_of_value(const json& value) { return is_https_url(text_of_value(value)) ? text_of_value(value) : ""; }
std::string url_in(const json& object, const char* key) { return url_of_value(member_of(object, key)); }

Refusal answer_lacks(const std::string& what) { return invalid("the authority's answer lacks " + what); }

std::optional<AcmeAnswer::Status> status_in(const json& object) {
  const std::string status = text_in(object, "status");
  if (status == "pending") return AcmeAnswer::Status::pending;
  if (status == "ready") return AcmeAnswer::Status::ready;
  if (status == "processing") return AcmeAnswer::Status::processing;
  if (status == "valid") return AcmeAnswer::Status::valid;
  if (status == "invalid" || status == "expired" || status == "deactivated" || status == "revoked")
    return AcmeAnswer::Status::invalid;
  return std::nullopt;
}

std::optional<AcmeError> error_of_problem(const json& problem, int status) {
  const json& parts = list_in(problem, "subproblems");
  const json& first = parts.empty() || text_in(parts.front(), "type").empty() ? problem : parts.front();
  const std::string type = text_in(first, "type"), detail = text_in(first, "detail");
  if (type.empty() && detail.empty()) return std::nullopt;
  return AcmeError{one_line(type.starts_with(kErrorUrn) ? type.substr(kErrorUrn.size()) : type),
                   one_line(detail.empty() ? type : detail), status};
}

}  // namespace

bool is_https_url(std::string_view text) {
  return text.starts_with("https://") && text.size() <= kUrlBytesMax &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

bool is_base64url(std::string_view text) {
  return !text.empty() && text.size() <= 512 && is_alphanumeric_or(text, "-_");
}

std::string one_line(std::string_view text) {
  std::string line = bounded_text(text, kLineBytesMax);
  std::ranges::replace_if(
      line, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return trimmed(line);
}

Result<AuthorityDirectory> read_directory(std::string_view body) {
  const json from = answer_document(body);
  const json& meta = member_of(from, "meta");
  AuthorityDirectory directory{url_in(from, "newNonce"),
                               url_in(from, "newAccount"),
                               url_in(from, "newOrder"),
                               url_in(from, "renewalInfo"),
                               one_line(text_in(meta, "termsOfService")),
                               member_of(meta, "externalAccountRequired") == json(true)};
  if (directory.new_nonce.empty() || directory.new_account.empty() || directory.new_order.empty())
    return invalid("its URL does not answer with an ACME directory; correct the setting acme.directory");
  return directory;
}

Result<AuthorityAccount> read_account(std::string_view body) {
  const json from = answer_document(body);
  if (status_in(from) != AcmeAnswer::Status::valid) return answer_lacks("a valid account");
  AuthorityAccount account{url_in(from, "orders"), {}};
  for (const json& contact : list_in(from, "contact")) account.contacts.push_back(one_line(text_of_value(contact)));
  return account;
}

Result<AuthorityOrder> read_order(std::string_view body) {
  const json from = answer_document(body);
  const std::optional<AcmeAnswer::Status> status = status_in(from);
  if (!status) return answer_lacks("the status of the order");
  AuthorityOrder order;
  AcmeAnswer& answer = order.answer;
  answer.status = *status;
  answer.cause = error_of_problem(member_of(from, "error"), 0);
  answer.finalize_url = url_in(from, "finalize");
  answer.certificate_url = url_in(from, "certificate");
  if (const json& urls = list_in(from, "authorizations"); !urls.empty())
    answer.authorization_url = url_of_value(urls.front());
  for (const json& name : list_in(from, "identifiers")) order.hosts.push_back(one_line(text_in(name, "value")));
  if (*status == AcmeAnswer::Status::pending && answer.authorization_url.empty())
    return answer_lacks("an authorization with an https URL");
  if (*status == AcmeAnswer::Status::ready && answer.finalize_url.empty())
    return answer_lacks("an https URL to finalize the order");
  if (*status == AcmeAnswer::Status::valid && answer.certificate_url.empty())
    return answer_lacks("an https URL of the certificate");
  return order;
}

std::vector<std::string> read_order_list(std::string_view body) {
  const json from = answer_document(body);
  std::vector<std::string> urls;
  for (const json& each : list_in(from, "orders"))
    if (std::string url = url_of_value(each); !url.empty()) urls.push_back(std::move(url));
  return urls;
}

Result<AcmeAnswer> read_authorization(std::string_view body, const std::string& thumbprint) {
  const json from = answer_document(body);
  const std::optional<AcmeAnswer::Status> status = status_in(from);
  if (!status) return answer_lacks("the status of the authorization");
  AcmeAnswer answer{.status = *status};
  for (const json& each : list_in(from, "challenges")) {
    if (!answer.cause) answer.cause = error_of_problem(member_of(each, "error"), 0);
    const std::string type = text_in(each, "type"), token = text_in(each, "token");
    if (!is_base64url(token)) continue;
    const AcmeChallenge challenge{url_in(each, "url"), status_in(each) == AcmeAnswer::Status::pending, {}};
    if (type == "http-01") answer.http = challenge;
    if (type == "dns-01")
      answer.dns = {challenge.url, challenge.pending, digest_in_base64url(token + "." + thumbprint)};
  }
  return answer;
}

Result<AcmeAnswer> read_window(std::string_view body) {
  const json from = answer_document(body);
  const json& window = member_of(from, "suggestedWindow");
  const Result<WallTime> begin = parse_rfc3339(text_in(window, "start")), end = parse_rfc3339(text_in(window, "end"));
  if (!begin || !end || begin->ns <= 0 || *end <= *begin) return answer_lacks("a window for the renewal");
  return AcmeAnswer{.window_begin_ns = begin->ns, .window_end_ns = end->ns};
}

AcmeError read_error(std::string_view body, int status) {
  return error_of_problem(answer_document(body), status)
      .value_or(AcmeError{{}, "HTTP status " + std::to_string(status), status});
}

std::int64_t read_retry_after(const std::string& header, WallTime now) {
  const std::optional<std::int64_t> date = seconds_of_http_date(header);
  const std::int64_t seconds = date ? *date - now.ns / kSecondNs : parse_number<std::int64_t>(header).value_or(0);
  return std::clamp<std::int64_t>(seconds, 0, kRetrySecondsMax) * kSecondNs;
}

std::string read_next_link(std::string_view header) {
  const std::size_t end = header.find('>');
  if (!header.starts_with('<') || end == std::string_view::npos) return {};
  const std::string_view url = header.substr(1, end - 1);
  return is_https_url(url) && header.find("rel=\"next\"", end) != std::string_view::npos ? std::string{url} : "";
}

}  // namespace skein::acme
