#include "tools/skein/flags/csv_fields.h"

#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

CsvField field_of(const std::string& text) {
  const std::size_t equals = text.find('=');
  return {lower(text.substr(0, equals)), equals == std::string::npos ? "" : text.substr(equals + 1),
          equals != std::string::npos};
}

// Reads the quoted field that begins at `at`, and moves `at` after its closing quote. False: there is no closing quote.
bool take_quoted(const std::string& text, std::size_t& at, std::string& out) {
  for (++at; at < text.size(); ++at) {
    if (text[at] != '"')
      out += text[at];
    else if (text.compare(at, 2, "\"\"") == 0)
      out += text[at++];
    else
      return ++at, true;
  }
  return false;
}

}  // namespace

Result<std::vector<CsvField>> parse_csv_fields(const std::string& text) {
  std::vector<CsvField> out;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    std::string field;
    if (text.compare(at, 1, "\"") == 0) {
      if (!take_quoted(text, at, field) || (at < text.size() && text[at] != ','))
        return Refusal{Errc::invalid, "a quote must enclose a whole field, as in \"source=/a,b\",target=/c: " + text};
    } else {
      const std::size_t end = std::min(text.find(',', at), text.size());
      field = text.substr(at, end - at);
      at = end;
      if (field.find('"') != std::string::npos)
        return Refusal{Errc::invalid, "a quote must enclose a whole field, as in \"source=/a,b\",target=/c: " + text};
    }
    out.push_back(field_of(field));
  }
  return out;
}

}  // namespace skein::cli
