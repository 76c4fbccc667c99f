#include "tools/skein/migrate/traefik_headers.h"

#include <algorithm>
#include <array>

#include "events/base/text.h"

namespace skein::cli {
namespace {

struct HeaderOption {
  std::string_view option;
  const char* header;
  const char* value = nullptr;  // if the option is true; null: the option has the value
};
// Of two for one header, the later one wins.
constexpr std::array kHeaderOptions{
    HeaderOption{"browserxssfilter", "x-xss-protection", "1; mode=block"},
    HeaderOption{"custombrowserxssvalue", "x-xss-protection"},
    HeaderOption{"contentsecuritypolicy", "content-security-policy"},
    HeaderOption{"contentsecuritypolicyreportonly", "content-security-policy-report-only"},
    HeaderOption{"contenttypenosniff", "x-content-type-options", "nosniff"},
    HeaderOption{"framedeny", "x-frame-options", "DENY"},
    HeaderOption{"customframeoptionsvalue", "x-frame-options"},
    HeaderOption{"featurepolicy", "feature-policy"},
    HeaderOption{"permissionspolicy", "permissions-policy"},
    HeaderOption{"referrerpolicy", "referrer-policy"}};

// These have no effect of their own. Those for CORS need a list of origins, which is refused.
constexpr auto kSecondaryHeaderOptions = std::to_array<std::string_view>(
    {"accesscontrolallowcredentials", "accesscontrolallowheaders", "accesscontrolallowmethods",
     "accesscontrolexposeheaders", "accesscontrolmaxage", "addvaryheader", "customrequestheaders",
     "customresponseheaders", "forcestsheader", "hostsproxyheaders", "sslhost", "sslproxyheaders", "sslredirect",
     "ssltemporaryredirect", "stsincludesubdomains", "stspreload", "stsseconds"});

bool may_be_credential(std::string_view header) {
  return std::ranges::any_of(std::array{"auth", "cookie", "key", "secret", "token"},
                             [header](const char* word) { return header.contains(word); });
}

}  // namespace

Result<void> apply_headers(const TraefikOptions& options, bool is_of_file, TraefikHandling& handling) {
  for (const auto& [key, value] : options) {
    const std::string_view option = std::string_view{key}.substr(0, key.find('.'));
    if (!std::ranges::contains(kSecondaryHeaderOptions, option) && value != "false" &&
        !std::ranges::contains(kHeaderOptions, option, &HeaderOption::option))
      return invalid("has the option " + key);
  }
  for (const auto& [name, value] : options_under(options, "customrequestheaders.")) {
    if (is_of_file && !value.empty() && may_be_credential(name))
      return invalid("sets the header " + name + ", whose value would show in a label");
    handling.labels["request-header." + name] = value;
  }
  TraefikOptions answer = options_under(options, "customresponseheaders.");
  for (const HeaderOption& each : kHeaderOptions)
    if (const std::string text = option_text(options, each.option);
        each.value == nullptr ? !text.empty() : is_option_true(options, each.option))
      answer[each.header] = each.value == nullptr ? text : each.value;
  if (const auto seconds = leading_number<std::uint64_t>(option_text(options, "stsseconds")); seconds != 0)
    answer["strict-transport-security"] =
        "max-age=" + std::to_string(seconds) +
        (is_option_true(options, "stsincludesubdomains") ? "; includeSubDomains" : "") +
        (is_option_true(options, "stspreload") ? "; preload" : "");
  // An answer passes the first middleware last.
  for (const auto& [name, value] : answer)
    handling.labels.try_emplace("response-header." + name, join_text(split_items(value, "\r\n"), " "));
  handling.redirects |= is_option_true(options, "sslredirect") || is_option_true(options, "ssltemporaryredirect");
  return {};
}

}  // namespace skein::cli
