#include "runtime/build/dockerfile.h"

#include <algorithm>
#include <array>
#include <istream>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_file.h"
#include "runtime/build/build_words.h"
#include "runtime/build/remote_source.h"

namespace skein::build {
namespace {

constexpr std::array<std::string_view, 18> kKeywords{
    "ADD",   "ARG",        "CMD",     "COPY", "ENTRYPOINT", "ENV",        "EXPOSE", "FROM",   "HEALTHCHECK",
    "LABEL", "MAINTAINER", "ONBUILD", "RUN",  "SHELL",      "STOPSIGNAL", "USER",   "VOLUME", "WORKDIR"};
constexpr const char* kNotUtf8 = "it is not UTF-8: save the Dockerfile in that encoding";

struct KnownFlag {
  enum class Kind : unsigned char { once, repeated, on_off };
  std::string_view name, keywords;
  Kind kind = Kind::once;
};
constexpr std::array<KnownFlag, 14> kKnownFlags{{{"platform", "FROM"},
                                                 {"from", "COPY"},
                                                 {"parents", "COPY", KnownFlag::Kind::on_off},
                                                 {"chown", "ADD COPY"},
                                                 {"chmod", "ADD COPY"},
                                                 {"link", "ADD COPY", KnownFlag::Kind::on_off},
                                                 {"exclude", "ADD COPY", KnownFlag::Kind::repeated},
                                                 {"checksum", "ADD"},
                                                 {"keep-git-dir", "ADD", KnownFlag::Kind::on_off},
                                                 {"unpack", "ADD", KnownFlag::Kind::on_off},
                                                 {"mount", "RUN", KnownFlag::Kind::repeated},
                                                 {"device", "RUN", KnownFlag::Kind::repeated},
                                                 {"network", "RUN"},
                                                 {"security", "RUN"}}};

Refusal parse_error(int line, const std::string& what) {
  return {Errc::invalid, "dockerfile parse error line " + std::to_string(line) + ": " + with_hidden_logins(what)};
}

// Directives like "# escape=`" are at the beginning, each at most once; any other line ends them.
class Directives {
 public:
  Result<bool> take(const std::string& line, int number, char& escape) {
    const std::size_t equals = line.find('=');
    if (ended_ || !line.starts_with('#') || equals == std::string::npos) return end();
    const std::string name = lower_case(trimmed(line.substr(1, equals - 1))), value = trimmed(line.substr(equals + 1));
    if (name != "escape" && name != "syntax" && name != "check") return end();
    if (std::find(seen_.begin(), seen_.end(), name) != seen_.end())
      return parse_error(number, "only one " + name + " parser directive can be used");
    seen_.push_back(name);
    if (name == "syntax" && value.find("dockerfile") == std::string::npos)
      return parse_error(number, "the syntax " + value + " is not supported, only docker/dockerfile");
    if (name != "escape") return true;
    if (value != "\\" && value != "`")
      return parse_error(number, "invalid escape token '" + value + "' does not match ` or \\");
    escape = value.front();
    return true;
  }

 private:
  bool end() {
    ended_ = true;
    return false;
  }
  bool ended_ = false;
  std::vector<std::string> seen_;
};

// True: the line continues on the next one; its escape character is removed.
bool goes_on(std::string& line, char escape) {
  const std::size_t last = line.find_last_not_of(" \t");
  if (last == std::string::npos || line[last] != escape) return false;
  if (last > 0 && line[last - 1] == escape) return false;  // the escape character is escaped
  line.resize(last);
  return true;
}

// Takes a word from `rest`, and the blanks after it. Removes its quotes and escapes.
std::string take_unquoted(std::string_view& rest, char escape) {
  std::string word;
  char quote = 0;
  std::size_t at = 0;
  for (; at < rest.size() && (quote != 0 || (rest[at] != ' ' && rest[at] != '\t')); ++at) {
    if (quote != 0 ? rest[at] == quote : (rest[at] == '"' || rest[at] == '\''))
      quote = quote != 0 ? '\0' : rest[at];
    else if (rest[at] != escape || ++at < rest.size())
      word += rest[at];
  }
  rest.remove_prefix(std::min(rest.find_first_not_of(kAsciiSpaces, at), rest.size()));
  return word;
}

Result<void> add_flag(const std::string& word, Instruction& into) {
  const std::size_t equals = word.find('=');
  const std::string name = word.substr(0, equals);
  std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
  const auto known = std::find_if(kKnownFlags.begin(), kKnownFlags.end(), [&](const KnownFlag& each) {
    return each.name == name && each.keywords.find(into.keyword) != std::string_view::npos;
  });
  if (known == kKnownFlags.end()) return parse_error(into.line, "unknown flag: --" + name);
  if (known->kind != KnownFlag::Kind::repeated && !into.all_flags(name).empty())
    return parse_error(into.line, "duplicate flag specified: " + name);
  if (known->kind == KnownFlag::Kind::on_off) {
    value = equals == std::string::npos ? "true" : lower_case(value);
    if (value != "true" && value != "false")
      return parse_error(into.line, "expecting boolean value for flag " + name + ", not: " + value);
  } else if (equals == std::string::npos) {
    return parse_error(into.line, "missing a value on flag: " + name);
  }
  into.flags.emplace_back(name, std::move(value));
  return {};
}

Result<void> take_flags(Instruction& into, char escape) {
  std::string_view rest = into.arguments;
  while (rest.starts_with("--")) {
    const std::string word = take_unquoted(rest, escape).substr(2);
    if (word.empty()) break;
    if (auto added = add_flag(word, into); !added) return added;
  }
  into.arguments = std::string{rest};
  return {};
}

// "<<EOF", "3<<-'EOF'"
std::optional<HereDocument> document_of(const std::string& word) {
  std::string_view rest = word;
  rest.remove_prefix(std::min(rest.find_first_not_of("0123456789"), rest.size()));
  if (!rest.starts_with("<<")) return std::nullopt;
  rest.remove_prefix(rest.starts_with("<<-") ? 3 : 2);
  if (rest.empty() || rest.find('<') != std::string_view::npos) return std::nullopt;
  const bool is_literal = rest.find_first_of("'\"") != std::string_view::npos;
  std::string name = take_unquoted(rest, '\\');
  if (name.empty()) return std::nullopt;
  return HereDocument{word, std::move(name), "", is_literal};
}

// In "$((1 << 2))" and in the JSON form, "<<" begins no here-document.
std::vector<HereDocument> documents_of(const std::string& keyword, const std::string& arguments) {
  std::vector<HereDocument> found;
  std::vector<std::string> list;
  if (keyword != "RUN" && keyword != "COPY" && keyword != "ADD") return found;
  if (arguments.find("<<") == std::string::npos || read_list(arguments, list)) return found;
  bool is_arithmetic = false;
  for (const std::string& word : argument_words(arguments, '\\')) {
    if (word.find("((") != std::string::npos) is_arithmetic = true;
    if (auto document = is_arithmetic ? std::nullopt : document_of(word)) found.push_back(*std::move(document));
    if (word.find("))") != std::string::npos) is_arithmetic = false;
  }
  return found;
}

// `number`: of the last line that was read.
Result<void> read_document(std::istream& lines, int& number, HereDocument& document, Instruction& into) {
  const bool drops_tabs = document.word.find("<<-") != std::string::npos;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    if (line.ends_with('\r')) line.pop_back();
    if (!is_utf8(line)) return parse_error(number, kNotUtf8);
    const std::string typed = line;
    if (drops_tabs) line.erase(0, line.find_first_not_of('\t'));
    into.document_lines += "\n" + (line == document.name ? line : typed);
    if (line == document.name) return {};
    document.content += line + "\n";
  }
  return parse_error(into.line, "unterminated heredoc: no line is " + document.name);
}

std::pair<std::string, std::string> keyword_and_rest(const std::string& text) {
  const std::string whole = trimmed(text);
  const std::size_t blank = std::min(whole.find_first_of(" \t"), whole.size());
  return {upper_case(whole.substr(0, blank)), trimmed(whole.substr(blank))};
}

// Reads the instruction's here-documents from `lines`.
Result<Instruction> read_instruction(const std::string& text, int line, char escape, std::istream& lines, int& number) {
  auto parts = keyword_and_rest(text);
  Instruction out{parts.first, {}, parts.second, "", line};
  if (std::find(kKeywords.begin(), kKeywords.end(), out.keyword) == kKeywords.end())
    return parse_error(line, "unknown instruction: " + out.keyword);
  out.text = out.arguments.empty() ? out.keyword : out.keyword + " " + out.arguments;
  const bool has_flags = out.keyword == "ADD" || out.keyword == "COPY" || out.keyword == "FROM" || out.keyword == "RUN";
  if (auto taken = has_flags ? take_flags(out, escape) : Result<void>{}; !taken) return taken.refusal();
  if (out.arguments.empty() && out.keyword != "CMD" && out.keyword != "ENTRYPOINT")
    return parse_error(line, out.keyword + " requires at least one argument");
  if (out.arguments.starts_with("--") && out.keyword != "HEALTHCHECK" && !has_flags)
    return parse_error(line, "unknown flag: " + out.arguments.substr(0, out.arguments.find_first_of("= \t")));
  parts = out.keyword == "ONBUILD" ? keyword_and_rest(out.arguments) : std::pair{out.keyword, out.arguments};
  out.documents = documents_of(parts.first, parts.second);
  for (HereDocument& document : out.documents)
    if (auto read = read_document(lines, number, document, out); !read) return read.refusal();
  return out;
}

}  // namespace

std::string Instruction::flag(const std::string& name) const {
  for (const auto& [each, value] : flags)
    if (each == name) return value;
  return {};
}

std::vector<std::string> Instruction::all_flags(const std::string& name) const {
  std::vector<std::string> values;
  for (const auto& [each, value] : flags)
    if (each == name) values.push_back(value);
  return values;
}

std::vector<std::string> argument_words(const std::string& arguments, char escape) {
  std::vector<std::string> words;
  for (std::string& word : split_words(arguments, escape)) {
    if (!words.empty() && (words.back() == "<<" || words.back() == "<<-"))
      words.back() += word;
    else
      words.push_back(std::move(word));
  }
  return words;
}

Result<Instruction> parse_instruction(const std::string& text, int line) {
  std::istringstream lines{text};
  std::string first;
  std::getline(lines, first);
  int number = line;
  return read_instruction(first, line, '\\', lines, number);
}

Result<Dockerfile> parse_dockerfile(const std::string& text) {
  if (text.size() > kDockerfileBytesMax) return Refusal{Errc::invalid, "the Dockerfile is larger than 4 MiB"};
  Dockerfile out;
  Directives directives;
  const bool is_utf16 = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");
  const auto whole = is_utf16 ? decoded_text(text) : Result<std::string>{text};
  if (!whole) return whole.refusal();
  std::istringstream lines{whole->starts_with("\xEF\xBB\xBF") ? whole->substr(3) : *whole};
  std::string joined, line;
  int begun = 0, number = 1;
  for (; std::getline(lines, line); ++number) {
    if (line.ends_with('\r')) line.pop_back();
    const std::string bare = trimmed(line);
    const auto directive = directives.take(bare, number, out.escape);
    if (!directive) return directive.refusal();
    if (*directive || bare.empty() || bare.starts_with('#')) continue;  // also within a continued line
    if (!is_utf8(line)) return parse_error(number, kNotUtf8);
    if (out.instructions.size() == kInstructionsMax)
      return parse_error(number, "too many instructions: the limit is " + std::to_string(kInstructionsMax));
    if (joined.empty()) begun = number;
    const bool more = goes_on(line, out.escape);
    joined += joined.empty() ? line.substr(std::min(line.find_first_not_of(" \t"), line.size())) : line;
    if (more) {
      if (joined.empty()) joined = " ";
      continue;
    }
    auto instruction = read_instruction(std::exchange(joined, {}), begun, out.escape, lines, number);
    if (!instruction) return instruction.refusal();
    out.instructions.push_back(*std::move(instruction));
  }
  if (!trimmed(joined).empty()) {
    auto instruction = read_instruction(joined, begun, out.escape, lines, number);
    if (!instruction) return instruction.refusal();
    out.instructions.push_back(*std::move(instruction));
  }
  if (out.instructions.empty())
    return Refusal{Errc::invalid, text.empty() ? "the Dockerfile cannot be empty" : "file with no instructions"};
  return out;
}

}  // namespace skein::build
