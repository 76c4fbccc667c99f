#include "tools/skein/format/json_part.h"

#include <algorithm>

namespace skein::cli {

const Json& part(const Json& from, const char* key) {
  static const Json kNone;
  if (!from.is_object()) return kNone;
  const auto found = from.find(key);
  return found == from.end() ? kNone : *found;
}

std::string text_part(const Json& from, const char* key) {
  const Json& found = part(from, key);
  return found.is_string() ? found.get<std::string>() : "";
}

std::int64_t number_part(const Json& from, const char* key) {
  const Json& found = part(from, key);
  return found.is_number() ? found.get<std::int64_t>() : 0;
}

bool lists_text(const Json& list, const std::string& text) {
  return list.is_array() && std::find(list.begin(), list.end(), Json(text)) != list.end();
}

}  // namespace skein::cli
