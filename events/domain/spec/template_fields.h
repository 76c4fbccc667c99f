// Replaces the plain fields of a Go template, such as {{.Task.Slot}}, for managers that must know what a node will make
// of a name. They do not run the whole language (runtime/template). Pure.
#pragma once
#include <cstddef>
#include <string>

#include "events/base/ascii.h"

namespace skein {

// `value_of(".Task.Slot")` returns an optional text. Actions for which it has none stay as they are.
template <class ValueOf>
std::string with_template_fields(const std::string& text, const ValueOf& value_of) {
  std::string out;
  std::size_t at = 0;
  for (std::size_t open = 0, close = 0;
       (open = text.find("{{", at)) != std::string::npos && (close = text.find("}}", open)) != std::string::npos;
       at = close + 2) {
    std::string action = text.substr(open + 2, close - open - 2);
    if (action.starts_with("- ")) action.erase(0, 1);  // these dashes remove the spaces around the action
    if (action.ends_with(" -")) action.pop_back();
    out += text.substr(at, open - at);
    out += value_of(trimmed(action)).value_or(text.substr(open, close + 2 - open));
  }
  return out + text.substr(at);
}

}  // namespace skein
