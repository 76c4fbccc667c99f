#include "tools/skein/flags/log_filters.h"

#include "runtime/event_stream/event_filters.h"
#include "tools/skein/format/suggestion.h"

namespace skein::cli {

Result<std::vector<std::string>> log_filters(const std::vector<std::string>& typed) {
  std::vector<std::string> out;
  for (const std::string& filter : typed) {
    auto read = event_filters({filter});
    const std::size_t equals = filter.find('=');
    if (!read && equals != std::string::npos)
      return Refusal{read.refusal().code, read.refusal().text + suggestion(filter.substr(equals + 1), event_types())};
    if (!read) return read.refusal();
    out.insert(out.end(), read->begin(), read->end());
  }
  return out;
}

}  // namespace skein::cli
