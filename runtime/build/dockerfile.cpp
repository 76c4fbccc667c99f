#include "runtime/build/dockerfile.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <sstream>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_file.h"

namespace skein::build {
namespace {

constexpr std::array<std::string_view, 18> kKeywords{
    "ADD",   "ARG",        "CMD",     "COPY", "ENTRYPOINT", "ENV",        "EXPOSE", "FROM",   "HEALTHCHECK",
    "LABEL", "MAINTAINER", "ONBUILD", "RUN",  "SHELL",      "STOPSIGNAL", "USER",   "VOLUME", "WORKDIR"};
constexpr std::array<std::string_view, 4> kWithFlags{"ADD", "COPY", "FROM", "RUN"};

Refusal parse_error(int line, const std::string& what) {
  return {Errc::invalid, "dockerfile parse error line " + std::to_string(line) + ": " + what};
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

void take_flags(Instruction& into) {
  std::string_view rest = into.arguments;
  while (rest.starts_with("--")) {
    const std::size_t blank = std::min(rest.find_first_of(" \t"), rest.size());
    into.flags.emplace_back(rest.substr(0, blank));
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n", blank), rest.size()));
    if (into.flags.back() == "--") break;
  }
  into.arguments = std::string{rest};
}

bool has_heredoc(const Instruction& one) {
  if (one.keyword != "RUN" && one.keyword != "COPY" && one.keyword != "ADD") return false;
  const std::size_t at = one.arguments.find("<<");
  if (at == std::string::npos || at + 2 >= one.arguments.size()) return false;
  const bool is_word_before = at > 0 && std::isspace(static_cast<unsigned char>(one.arguments[at - 1])) == 0;
  const char next =
      one.arguments[at + 2] == '-' && at + 3 < one.arguments.size() ? one.arguments[at + 3] : one.arguments[at + 2];
  return !is_word_before && (std::isalpha(static_cast<unsigned char>(next)) != 0 || next == '"' || next == '\'');
}

}  // namespace

std::string Instruction::flag(const std::string& name) const {
  for (const std::string& each : flags)
    if (each.starts_with("--" + name + "=")) return each.substr(name.size() + 3);
  return {};
}

Result<Instruction> parse_instruction(const std::string& text, int line) {
  const std::string whole = trimmed(text);
  const std::size_t blank = std::min(whole.find_first_of(" \t"), whole.size());
  Instruction out{upper_case(whole.substr(0, blank)), {}, trimmed(whole.substr(blank)), "", line};
  if (std::find(kKeywords.begin(), kKeywords.end(), out.keyword) == kKeywords.end())
    return parse_error(line, "unknown instruction: " + out.keyword);
  out.text = out.arguments.empty() ? out.keyword : out.keyword + " " + out.arguments;
  if (std::find(kWithFlags.begin(), kWithFlags.end(), out.keyword) != kWithFlags.end()) take_flags(out);
  if (out.arguments.empty() && out.keyword != "CMD" && out.keyword != "ENTRYPOINT")
    return parse_error(line, out.keyword + " requires at least one argument");
  if (has_heredoc(out))
    return parse_error(line, "heredocs need BuildKit, which this daemon lacks: use a file in the build context");
  return out;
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
  int begun = 0;
  for (int number = 1; std::getline(lines, line); ++number) {
    if (line.ends_with('\r')) line.pop_back();
    const std::string bare = trimmed(line);
    const auto directive = directives.take(bare, number, out.escape);
    if (!directive) return directive.refusal();
    if (*directive || bare.empty() || bare.starts_with('#')) continue;  // also within a continued line
    if (!is_utf8(line)) return parse_error(number, "it is not UTF-8: save the Dockerfile in that encoding");
    if (out.instructions.size() == kInstructionsMax)
      return parse_error(number, "too many instructions: the limit is " + std::to_string(kInstructionsMax));
    if (joined.empty()) begun = number;
    const bool more = goes_on(line, out.escape);
    joined += joined.empty() ? line.substr(std::min(line.find_first_not_of(" \t"), line.size())) : line;
    if (more) {
      if (joined.empty()) joined = " ";
      continue;
    }
    auto instruction = parse_instruction(std::exchange(joined, {}), begun);
    if (!instruction) return instruction.refusal();
    out.instructions.push_back(*std::move(instruction));
  }
  if (!trimmed(joined).empty()) {
    auto instruction = parse_instruction(joined, begun);
    if (!instruction) return instruction.refusal();
    out.instructions.push_back(*std::move(instruction));
  }
  if (out.instructions.empty())
    return Refusal{Errc::invalid, text.empty() ? "the Dockerfile cannot be empty" : "file with no instructions"};
  return out;
}

}  // namespace skein::build
