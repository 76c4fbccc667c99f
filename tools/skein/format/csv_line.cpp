#include "tools/skein/format/csv_line.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "events/base/text.h"

namespace skein::cli {
namespace {

// Some programs skip blanks and quotes before it.
bool starts_formula(std::string_view text) {
  constexpr std::array<std::string_view, 8> kSigns{"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \"")));
  return std::ranges::any_of(kSigns, [&](std::string_view sign) { return text.starts_with(sign); });
}

std::string csv_field(std::string_view text) {
  std::string out = "\"";
  for (std::size_t at = 0; at < text.size(); ++at) {
    if ((at == 0 || text[at - 1] == ';') && starts_formula(text.substr(at))) out += '\'';
    if (text[at] == '"') out += '"';
    out += text[at];
  }
  return out + '"';
}

}  // namespace

Printable csv_line(const std::vector<std::string>& fields) {
  return Printable{join_text(fields, ",", csv_field)} + "\r\n";
}

}  // namespace skein::cli
