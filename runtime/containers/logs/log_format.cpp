#include "runtime/containers/logs/log_format.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/input/json_text.h"

namespace skein {
namespace {

std::optional<LogPiece> parse_json_line(std::string_view line) {
  nlohmann::json entry = json_or_null(line, kStoredJson);
  if (!entry.is_object() || !entry["log"].is_string() || !entry["time"].is_string()) return std::nullopt;
  const auto at = parse_rfc3339(entry["time"].get_ref<const std::string&>());
  if (!at) return std::nullopt;
  std::string& text = entry["log"].get_ref<std::string&>();
  const bool full = text.ends_with('\n');
  if (full) text.pop_back();
  return LogPiece{entry["stream"] == "stderr", full, *at, std::move(text)};
}

// Without the quotes around it.
void append_json_text(const std::string& text, std::string& out) {
  const auto is_plain = [](unsigned char c) { return c >= ' ' && c < 0x7f && c != '"' && c != '\\'; };
  if (std::all_of(text.begin(), text.end(), is_plain)) {
    out += text;
    return;
  }
  const std::string quoted = nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  out.append(quoted, 1, quoted.size() - 2);
}

}  // namespace

void append_json_line(const LogPiece& piece, std::string_view attrs, std::string& out) {
  out += R"({"log":")";
  append_json_text(piece.text, out);
  if (piece.full) out += "\\n";
  out += piece.error_stream ? R"(","stream":"stderr")" : R"(","stream":"stdout")";
  if (!attrs.empty()) out.append(R"(,"attrs":)").append(attrs);
  out.append(R"(,"time":")").append(rfc3339(piece.at)).append("\"}\n");
}

std::optional<WallTime> time_at_line_end(std::string_view line) {
  if (!line.starts_with('{') || !line.ends_with("\"}")) return std::nullopt;
  line.remove_suffix(2);
  const std::size_t begin = line.rfind('"') + 1;
  if (!line.substr(0, begin).ends_with(R"(,"time":")")) return std::nullopt;
  const auto at = parse_rfc3339(line.substr(begin));
  return at ? std::optional{*at} : std::nullopt;
}

std::optional<LogPiece> parse_log_line(std::string_view line) {
  if (line.starts_with('{')) return parse_json_line(line);
  const auto time_end = line.find(' ');
  if (time_end == std::string_view::npos) return std::nullopt;
  const auto at = parse_rfc3339(line.substr(0, time_end));
  auto rest = line.substr(time_end + 1);
  const bool out = rest.starts_with("stdout ");
  if (!at || (!out && !rest.starts_with("stderr ")) || rest.size() < 9 || rest[8] != ' ') return std::nullopt;
  if (rest[7] != 'F' && rest[7] != 'P') return std::nullopt;
  return LogPiece{!out, rest[7] == 'F', *at, std::string{rest.substr(9)}};
}

void append_conmon_line(const LogPiece& piece, std::string& out) {
  out.append(rfc3339(piece.at)).append(piece.error_stream ? " stderr " : " stdout ").append(piece.full ? "F " : "P ");
  out.append(piece.text).append("\n");
}

std::optional<LogLine> LineJoiner::add(const LogPiece& piece) {
  auto& line = begun_[piece.error_stream ? 1 : 0];
  if (!line) line = LogLine{piece.error_stream, piece.at, {}};
  line->text += piece.text;
  if (piece.full)
    line->text += '\n';
  else if (line->text.size() < kTextMax)
    return std::nullopt;
  return std::exchange(line, std::nullopt);
}

std::optional<LogLine> LineJoiner::rest() {
  for (auto& line : begun_) {
    if (line) return std::exchange(line, std::nullopt);
  }
  return std::nullopt;
}

}  // namespace skein
