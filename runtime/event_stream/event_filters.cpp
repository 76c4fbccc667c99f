#include "runtime/event_stream/event_filters.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/base/ascii.h"
#include "events/base/nearest_word.h"
#include "runtime/history/filter_check.h"

namespace skein {
namespace {

// "task*" matches all types that begin with "task".
Result<std::string> event_type_of(const std::string& typed) {
  const bool any = typed.ends_with('*');
  const std::string wanted = lower_case(any ? typed.substr(0, typed.size() - 1) : typed);
  const auto types = event_types();
  const auto found = std::ranges::find_if(types, [&](const std::string& type) {
    return any ? lower_case(type).starts_with(wanted) : lower_case(type) == wanted;
  });
  if (found != types.end()) return any ? found->substr(0, wanted.size()) + "*" : *found;
  return invalid(fmt::format("unknown event type \"{}\"{}", typed, did_you_mean(typed, types)));
}

std::string command_kind_of(const std::string& typed) {
  for (const std::string& kind : command_kinds())
    if (lower_case(kind) == lower_case(typed)) return kind;
  return typed;
}

}  // namespace

Result<std::vector<std::string>> event_filters(const std::vector<std::string>& typed) {
  std::vector<std::string> out;
  for (const std::string& filter : typed) {
    const std::size_t equals = filter.find('=');
    if (equals == std::string::npos)
      return Refusal{Errc::invalid, fmt::format("invalid filter \"{}\": use key=value", filter)};
    const std::string key = lower_case(filter.substr(0, equals));
    std::string value = filter.substr(equals + 1);
    if (key == "type") {
      auto type = event_type_of(value);
      if (!type) return type.refusal();
      value = std::move(*type);
    }
    if (key == "aggregate") value = lower_case(value);
    if (key == "kind") value = command_kind_of(value);
    out.push_back(key + "=" + value);
  }
  return out;
}

}  // namespace skein
