#include "runtime/alarms/alarm_address.h"

#include <curl/curl.h>

#include <algorithm>
#include <memory>
#include <ranges>

#include "events/base/ascii.h"
#include "events/base/text.h"

namespace skein::alarms {
namespace {

constexpr std::size_t kAddressBytesMax = 4096, kRoutingKeyBytes = 32;
constexpr const char* kPagerDutyUrl = "https://events.pagerduty.com/v2/enqueue";

class ParsedUrl {
 public:
  explicit ParsedUrl(const std::string& text)
      : is_valid_{url_ && !text.contains('\0') &&
                  curl_url_set(url_.get(), CURLUPART_URL, text.c_str(), 0) == CURLUE_OK} {}

  std::string part(CURLUPart which) const {  // empty: it has none, or is no URL
    char* text = nullptr;
    if (!is_valid_ || curl_url_get(url_.get(), which, &text, 0) != CURLUE_OK) return {};
    return std::unique_ptr<char, decltype(&curl_free)>{text, curl_free}.get();
  }

 private:
  std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), curl_url_cleanup};
  bool is_valid_;
};

bool is_web_url(const std::string& text) {
  const std::string scheme = ParsedUrl{text}.part(CURLUPART_SCHEME);
  return scheme == "http" || scheme == "https";
}

// Without what could end a command of SMTP, or a header.
bool is_mailbox(std::string_view text) {
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || std::string_view{"@.-_+='"}.contains(c); };
  return std::ranges::count(text, '@') == 1 && !text.starts_with('@') && !text.ends_with('@') &&
         std::ranges::all_of(text, is_allowed);
}

Result<Address> mail_address(const std::string& text) {
  const ParsedUrl url{text};
  Address address{text.substr(0, text.find('?'))};
  address.has_login = !url.part(CURLUPART_USER).empty();
  bool is_known = url.part(CURLUPART_SCHEME) == "smtp" || url.part(CURLUPART_SCHEME) == "smtps";
  for (const std::string& option : split_fields<std::string>(url.part(CURLUPART_QUERY), '&')) {
    if (option.starts_with("from="))
      address.from = option.substr(5);
    else if (option.starts_with("to="))
      address.to.append_range(split_fields<std::string>(option.substr(3), ','));
    else
      is_known = false;
  }
  if (is_known && is_mailbox(address.from) && !address.to.empty() && std::ranges::all_of(address.to, is_mailbox))
    return address;
  return invalid(
      "the address must be like smtp://USER:PASSWORD@HOST:587?from=skein@example.com&to=ops@example.com, or begin with "
      "smtps://; in USER and PASSWORD, write %40 for @, %2F for /, %3F for ? and %23 for #");
}

Result<Address> pagerduty_address(const std::string& text) {
  const std::size_t space = std::min(text.find_first_of(kAsciiSpaces), text.size());
  Address address{space == text.size() ? kPagerDutyUrl : trimmed(text.substr(space)), text.substr(0, space)};
  if (space == kRoutingKeyBytes && std::ranges::all_of(address.routing_key, is_alphanumeric) && is_web_url(address.url))
    return address;
  return invalid("the address must be an integration key of 32 characters, and then perhaps the URL of the Events API");
}

}  // namespace

Result<Address> parse_address(AlarmReceiver::Type type, std::string_view text) {
  if (text.size() > kAddressBytesMax) return invalid("the address has more than 4096 bytes");
  std::string whole{text};
  if (type == AlarmReceiver::MAIL) return mail_address(whole);
  if (type == AlarmReceiver::PAGERDUTY) return pagerduty_address(whole);
  if (!is_web_url(whole)) return invalid("the address must be one URL that begins with https:// or http://");
  if (type == AlarmReceiver::NTFY && ParsedUrl{whole}.part(CURLUPART_PATH) == "/")
    return invalid("the address must end with the topic, as in https://ntfy.sh/TOPIC");
  if (type == AlarmReceiver::ALERTMANAGER && !whole.contains("/api/v2/alerts"))
    whole += whole.ends_with('/') ? "api/v2/alerts" : "/api/v2/alerts";
  return Address{std::move(whole)};
}

}  // namespace skein::alarms
