#include "tools/skein/format/filters_json.h"

#include "events/base/ascii.h"
#include "runtime/api/json/json_out.h"

namespace skein::cli {

Result<std::string> filters_json(const std::vector<std::string>& typed) {
  Json out = Json::object();
  for (const std::string& each : typed) {
    if (each.empty()) continue;
    const auto at = each.find('=');
    if (at == std::string::npos)
      return invalid("invalid argument \"" + each +
                     "\" for \"-f, --filter\" flag: bad format of filter (expected name=value)");
    out[lower_case(trimmed(each.substr(0, at)))][trimmed(each.substr(at + 1))] = true;
  }
  return out.empty() ? std::string{} : dump(out);
}

}  // namespace skein::cli
