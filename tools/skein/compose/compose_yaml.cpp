#include "tools/skein/compose/compose_yaml.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/text.h"
#include "events/base/text_file.h"
#include "runtime/api/json/json_reader.h"

namespace skein::cli {
namespace {

constexpr std::size_t kDepthMax = 500;
constexpr std::size_t kAliasedMax = 400'000;  // the most values that aliases may add
constexpr std::string_view kTag = "tag:yaml.org,2002:";

Refusal invalid_line(std::size_t line, const std::string& what) {
  return {Errc::invalid, fmt::format("yaml: line {}: {}", line, what)};
}

// ---- plain scalars ----

std::optional<YamlValue> named_value(std::string_view text) {
  constexpr std::array<std::string_view, 5> kNullWords{"", "~", "null", "Null", "NULL"};
  constexpr std::array<std::string_view, 3> kTrue{"true", "True", "TRUE"}, kFalse{"false", "False", "FALSE"};
  const auto among = [text](const auto& words) { return std::ranges::find(words, text) != words.end(); };
  if (among(kNullWords)) return YamlValue(nullptr);
  if (among(kTrue)) return YamlValue(true);
  if (among(kFalse)) return YamlValue(false);
  return std::nullopt;
}

// Accepts the prefixes of Go's ParseInt with base 0: 0x, 0o, 0b, and 0 for octal.
std::optional<YamlValue> integer(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text.front() == '0') {
    const char mark = static_cast<char>(text[1] | 0x20);
    base = mark == 'x' ? 16 : mark == 'b' ? 2 : 8;
    text.remove_prefix(mark == 'x' || mark == 'b' || mark == 'o' ? 2 : 1);
  }
  const auto parsed = parse_number<std::uint64_t>(text, base);
  if (!parsed) return std::nullopt;
  const std::uint64_t number = *parsed;
  if (!negative) return number <= INT64_MAX ? YamlValue(static_cast<std::int64_t>(number)) : YamlValue(number);
  if (number > std::uint64_t{1} << 63) return std::nullopt;
  return YamlValue(static_cast<std::int64_t>(0 - number));
}

std::optional<YamlValue> real(const std::string& text) {
  static const RE2 kReal{R"([-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?)"};
  if (!RE2::FullMatch(text, kReal)) return std::nullopt;
  return YamlValue(std::strtod(text.c_str(), nullptr));
}

// The docker client parses dates as times, and prints them in Go's format.
std::optional<std::string> timestamp(const std::string& text) {
  static const RE2 kTime{R"((\d{4})-(\d{1,2})-(\d{1,2}))"
                         R"((?:([Tt ])(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d{1,9})?(Z|[-+]\d\d:\d\d)?)?)"};
  std::string year, month, day, mark, hour, minute, second, fraction, zone;
  if (!RE2::FullMatch(text, kTime, &year, &month, &day, &mark, &hour, &minute, &second, &fraction, &zone)) return {};
  if (!mark.empty() && (mark == " ") != zone.empty()) return {};  // only T needs a zone
  const auto number = [](const std::string& digits) { return leading_number<int>(digits); };
  if (number(month) < 1 || number(month) > 12 || number(day) < 1 || number(day) > 31) return {};
  if (number(hour) > 23 || number(minute) > 59) return {};
  std::erase(zone, ':');
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return fmt::format("{}-{:02}-{:02} {:02}:{:02}:{:02}{} {}", year, number(month), number(day), number(hour),
                     number(minute), number(second), fraction == "." ? "" : fraction,
                     zone.size() > 1 ? zone + " " + zone : "+0000 UTC");
}

YamlValue plain_value(const std::string& text) {
  if (auto value = named_value(text)) return *std::move(value);
  const bool numeric = std::string_view{"+-.0123456789"}.find(text.front()) != std::string_view::npos;
  if (!numeric) return text;
  if (auto time = timestamp(text)) return *std::move(time);
  std::string digits = text;
  std::erase(digits, '_');
  if (digits.empty()) return text;
  if (text.front() != '.')
    if (auto value = integer(digits)) return *std::move(value);
  if (auto value = real(digits)) return *std::move(value);
  return text;
}

constexpr const char *kOverrideTag = "!override", *kResetTag = "!reset";
constexpr const char* kBinary = "tag:yaml.org,2002:binary";

YamlValue scalar(const YAML::Node& node) {
  const std::string& tag = node.Tag();
  const bool typed = tag.starts_with(kTag) && tag != "tag:yaml.org,2002:str" && tag != kBinary;
  return tag == "?" || tag.empty() || typed || tag == kOverrideTag ? plain_value(node.Scalar())
                                                                   : YamlValue(node.Scalar());
}

// ---- documents ----

class Reader {
 public:
  Reader(std::size_t values_max, std::vector<YamlPath>* replaced) : left_{values_max}, replaced_{replaced} {}

  Result<YamlValue> read(const YAML::Node& node, std::size_t depth = 0) {
    if (depth > kDepthMax)
      return invalid_line(line_of(node),
                          fmt::format("values are nested more than {} deep, or an alias contains itself", kDepthMax));
    if (left_ == 0)
      return Refusal{Errc::invalid,
                     fmt::format("yaml: document contains excessive aliasing: its aliases stand for more "
                                 "than {} values",
                                 kAliasedMax)};
    --left_;
    if (node.IsScalar()) return node.Tag() == kBinary ? binary(node) : scalar(node);
    if (node.IsSequence()) return sequence(node, depth);
    return node.IsMap() ? mapping(node, depth) : YamlValue(nullptr);
  }

 private:
  static std::size_t line_of(const YAML::Node& node) { return static_cast<std::size_t>(node.Mark().line) + 1; }

  // Error messages and JSON can only contain valid text.
  static Result<YamlValue> binary(const YAML::Node& node) {
    const auto bytes = from_base64(node.Scalar());
    if (!bytes) return invalid_line(line_of(node), "!!binary value contains invalid base64 data");
    if (!is_utf8(*bytes)) return invalid_line(line_of(node), "a !!binary value must be text in UTF-8");
    return YamlValue(*bytes);
  }

  Result<YamlValue> sequence(const YAML::Node& node, std::size_t depth) {
    YamlValue out = YamlValue::array();
    for (const YAML::Node& each : node) {
      if (replaced_ != nullptr && each.Tag() == kResetTag) continue;
      auto value = read(each, depth + 1);
      if (!value) return value;
      out.push_back(*std::move(value));
    }
    return out;
  }

  Result<YamlValue> mapping(const YAML::Node& node, std::size_t depth) {
    YamlValue out = YamlValue::object();
    std::vector<YAML::Node> merged;
    for (const auto& entry : node) {
      const YAML::Node &key = entry.first, &value = entry.second;
      if (key.IsScalar() && key.Scalar() == "<<") {
        merged.push_back(value);
        continue;
      }
      const YamlValue name = key.IsScalar() ? scalar(key) : YamlValue(nullptr);
      if (!name.is_string())
        return invalid_line(line_of(key), "a key must be text; write it in quotes: \"" +
                                              (key.IsScalar() ? key.Scalar() : std::string{"..."}) + "\"");
      if (out.contains(name.get<std::string>()))
        return invalid_line(line_of(key), fmt::format("mapping key \"{}\" already defined", name.get<std::string>()));
      path_.push_back(name.get<std::string>());
      const bool is_reset = replaced_ != nullptr && value.Tag() == kResetTag;
      if (is_reset || (replaced_ != nullptr && value.Tag() == kOverrideTag)) replaced_->push_back(path_);
      auto read_value = read(value, depth + 1);
      if (!read_value) return read_value;
      if (!is_reset) out[path_.back()] = *std::move(read_value);
      path_.pop_back();
    }
    for (const YAML::Node& each : merged)
      if (auto done = merge(each, depth, out); !done) return done.refusal();
    return out;
  }

  // Merges the value of "<<": a map, or a list in which the first map has priority. The map's own keys have priority.
  Result<void> merge(const YAML::Node& from, std::size_t depth, YamlValue& into) {
    if (from.IsSequence()) {
      for (const YAML::Node& each : from) {
        if (!each.IsMap())
          return invalid_line(line_of(each), "map merge requires map or sequence of maps as the value");
        if (auto done = merge(each, depth, into); !done) return done;
      }
      return {};
    }
    if (!from.IsMap()) return invalid_line(line_of(from), "map merge requires map or sequence of maps as the value");
    const auto values = read(from, depth + 1);
    if (!values) return values.refusal();
    for (const auto& [key, value] : values->items())
      if (!into.contains(key)) into[key] = value;
    return {};
  }

  std::size_t left_;
  std::vector<YamlPath>* replaced_;
  YamlPath path_;
};

// ---- text ----

// Go's %v: the shortest digits that identify the number, with an exponent below -4 and from 6 on.
std::string text_of(double number) {
  constexpr int kExponentMin = -4, kExponentEnd = 6;
  std::array<char, 64> digits;
  const auto write = [&](std::chars_format format) {
    return std::string{digits.data(), std::to_chars(digits.begin(), digits.end(), number, format).ptr};
  };
  const std::string scientific = write(std::chars_format::scientific);
  const int exponent = std::atoi(scientific.c_str() + scientific.find('e') + 1);
  return exponent < kExponentMin || exponent >= kExponentEnd ? scientific : write(std::chars_format::fixed);
}

// In YAML a single CR also ends a line, but yaml-cpp does not support that.
std::string with_line_feeds(std::string text) {
  for (std::size_t at = 0; (at = text.find('\r', at)) != std::string::npos; ++at)
    if (text.compare(at, 2, "\r\n") != 0) text[at] = '\n';
  return text;
}

// Control characters, such as escape sequences of a terminal, are not allowed in YAML.
Result<void> check_controls(std::string_view text) {
  std::size_t line = 1;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\n') ++line;
    if ((byte < 0x20 && c != '\n' && c != '\t' && c != '\r') || byte == 0x7F)
      return invalid_line(line, "control characters are not allowed");
  }
  return {};
}

bool needs_quotes(const std::string& text) {
  constexpr std::string_view kOldBooleans = " y Y yes Yes YES on On ON n N no No NO off Off OFF << = ";
  static const RE2 kBase60{R"([-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?)"};
  constexpr std::size_t kSizeMax = 40;
  if (text.empty() || !plain_value(text).is_string() || timestamp(text)) return true;
  if (text.find(' ') == std::string::npos && kOldBooleans.find(" " + text + " ") != std::string_view::npos) return true;
  return text.size() <= kSizeMax && RE2::FullMatch(text, kBase60);
}

void put_text(YAML::Emitter& out, const std::string& text) {
  if (needs_quotes(text)) out << YAML::DoubleQuoted;
  out << text;
}

void emit(YAML::Emitter& out, const YamlValue& value) {
  if (value.is_object()) {
    out << (value.empty() ? YAML::Flow : YAML::Block) << YAML::BeginMap;
    for (const auto& [key, each] : value.items()) {
      out << YAML::Key;
      put_text(out, key);
      out << YAML::Value;
      emit(out, each);
    }
    out << YAML::EndMap;
  } else if (value.is_array()) {
    out << (value.empty() ? YAML::Flow : YAML::Block) << YAML::BeginSeq;
    for (const YamlValue& each : value) emit(out, each);
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    put_text(out, value.get<std::string>());
  } else if (value.is_null()) {
    out << YAML::Null;
  } else {
    out << value.dump();  // true, 5 and 0.5 are the same in JSON
  }
}

// A hint for mistakes that editors do not show or that come from copied text. A no-break space makes a key part of the
// value before it, so the parser reports the line after it.
std::string hint_for(const std::string& text, std::size_t line) {
  std::istringstream in{text};
  std::string before;
  std::string found;
  for (std::size_t at = 0; at < line; ++at) {
    before = std::exchange(found, {});
    std::getline(in, found);
  }
  const std::string_view blanks = std::string_view{found}.substr(0, found.find_first_not_of(" \t"));
  if (blanks.find('\t') != std::string_view::npos) return "; indent with spaces, not with tabs";
  if ((before + found).find("\u00A0") != std::string::npos)
    return "; it contains a no-break space, which YAML does not accept as a space";
  return found.starts_with("```") ? "; remove this line: it is Markdown, not YAML" : "";
}

}  // namespace

const YamlValue& mapping_in(const YamlValue& from, const std::string& key) {
  static const YamlValue kNone = YamlValue::object();
  return from.is_object() && from.contains(key) && from[key].is_object() ? from[key] : kNone;
}

Result<YamlValue> parse_yaml(std::string_view bytes, std::vector<YamlPath>* replaced) {
  const auto decoded = decoded_text(bytes);
  if (!decoded) return Refusal{Errc::invalid, "yaml: " + decoded.refusal().text};
  const std::string text = with_line_feeds(*decoded);
  if (auto fine = check_controls(text); !fine) return fine.refusal();
  try {
    return Reader{text.size() + kAliasedMax, replaced}.read(YAML::Load(text));
  } catch (const YAML::Exception& error) {
    const auto line = static_cast<std::size_t>(error.mark.line) + 1;
    if (error.msg == YAML::ErrorMsg::BAD_FILE)  // yaml-cpp's text for its own limit of nesting
      return invalid_line(line, fmt::format("values are nested about {} deep, which is the limit", kDepthMax));
    return invalid_line(line, error.msg + hint_for(text, line));
  }
}

std::string text_of(const YamlValue& scalar) {
  if (scalar.is_string()) return scalar.get<std::string>();
  if (scalar.is_null()) return "<nil>";
  return scalar.is_number_float() ? text_of(scalar.get<double>()) : scalar.dump();
}

std::string to_yaml(const YamlValue& document) {
  YAML::Emitter out;
  emit(out, document);
  return std::string{out.c_str()} + "\n";
}

}  // namespace skein::cli
