#include "tools/skein/format/filters_json.h"

#include <string_view>

#include "events/base/ascii.h"
#include "runtime/api/json/json_out.h"

namespace skein::cli {
namespace {

std::string without_spaces_around(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kSpaces);
  if (first == std::string_view::npos) return {};
  return std::string{text.substr(first, text.find_last_not_of(kSpaces) + 1 - first)};
}

}  // namespace

Result<std::string> filters_json(const std::vector<std::string>& typed) {
  Json out = Json::object();
  for (const std::string& each : typed) {
    if (each.empty()) continue;
    const auto at = each.find('=');
    if (at == std::string::npos)
      return invalid("invalid argument \"" + each +
                     "\" for \"-f, --filter\" flag: bad format of filter (expected name=value)");
    out[lower_case(without_spaces_around(each.substr(0, at)))][without_spaces_around(each.substr(at + 1))] = true;
  }
  return out.empty() ? std::string{} : dump(out);
}

}  // namespace skein::cli
