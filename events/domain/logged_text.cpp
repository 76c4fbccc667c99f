#include "events/domain/logged_text.h"

#include <algorithm>
#include <string_view>

#include "events/base/ascii.h"

namespace skein {
namespace {

constexpr std::string_view kMask = "***";

struct TextSpan {
  std::size_t begin = 0, end = 0;
};
using FindPassword = TextSpan (*)(std::string_view rest);  // in the text that follows a mark

std::size_t end_at(std::string_view text, std::string_view any_of) {
  return std::min(text.find_first_of(any_of), text.size());
}

// `mark` is in lower case. A span that is empty only says how much has been looked at.
std::string masked_after(const std::string& text, std::string_view mark, FindPassword find) {
  const std::string searched = lower_case(text);
  std::string out;
  std::size_t done = 0;
  for (std::size_t at = searched.find(mark); at != std::string::npos; at = searched.find(mark, done)) {
    const std::size_t rest = at + mark.size();
    const TextSpan span = find(std::string_view{text}.substr(rest));
    out.append(text, done, rest + span.begin - done).append(span.begin < span.end ? kMask : "");
    done = rest + span.end;
  }
  return out.append(text, done);
}

TextSpan password_in_url(std::string_view rest) {
  const std::string_view authority = rest.substr(0, end_at(rest, "/ \""));
  const std::size_t colon = authority.find(':'), at = authority.rfind('@');
  return at != std::string_view::npos && colon < at ? TextSpan{colon + 1, at} : TextSpan{};
}

TextSpan option_value(std::string_view rest) { return {0, end_at(rest, ", \"")}; }

TextSpan program_arguments(std::string_view rest) {
  const std::size_t blank = end_at(rest, " \"");
  if (blank == rest.size() || rest[blank] == '"') return {blank, blank};
  const std::size_t end = std::min(rest.find("\": ", blank), rest.size());
  const bool is_repeated = rest.substr(end).starts_with("\": stat ");  // the path follows once more
  return {blank + 1, is_repeated ? std::max(end, std::min(rest.rfind(": no such file"), rest.size())) : end};
}

}  // namespace

std::string without_passwords(std::string text) {
  if (text.find_first_of("=@\"") == std::string::npos) return text;
  text = masked_after(text, "exec: \"", program_arguments);
  text = masked_after(text, "//", password_in_url);
  text = masked_after(text, "password=", option_value);
  return masked_after(text, "pass=", option_value);
}

}  // namespace skein
