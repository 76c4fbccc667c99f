// Reads parts of an engine's JSON. Go writes null for an empty list, map or text, and omits other fields; all of these
// are read as empty. Pure.
#pragma once
#include <string>

#include "runtime/api/json/json_out.h"

namespace skein::cli {

const Json& part(const Json& from, const char* key);  // null: missing
template <class... More>
const Json& part(const Json& from, const char* key, const More*... more) {
  return part(part(from, key), more...);
}

std::string text_part(const Json& from, const char* key);     // "": missing
std::int64_t number_part(const Json& from, const char* key);  // 0: missing
// Whether a list of texts contains `text`.
bool lists_text(const Json& list, const std::string& text);

}  // namespace skein::cli
