// Go's predefined functions, and how Go prints values.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "events/base/text_encoding.h"
#include "runtime/template/go_template.h"

namespace skein::go_template {
namespace {

constexpr std::size_t kWidthMax = 1000;

std::string json_of(const Value& value) { return value.dump(-1, ' ', false, Value::error_handler_t::replace); }

std::size_t length_of(const Value& value) {
  return value.is_string() ? value.get_ref<const std::string&>().size() : value.size();
}

Result<Value> index_of(const Arguments& a) {
  const Value* at = &a.at(0);
  for (std::size_t n = 1; n < a.size(); ++n) {
    if (at->is_string()) return Value(static_cast<unsigned char>(text_of(*at).at(a[n].get<std::size_t>())));
    if (at->is_object() && !at->contains(text_of(a[n]))) return Value("");
    at = at->is_object() ? &at->at(text_of(a[n])) : &at->at(a[n].get<std::size_t>());
  }
  return *at;
}

Result<Value> slice_of(const Arguments& a) {
  const Value& all = a.at(0);
  const auto size = static_cast<std::int64_t>(length_of(all));
  const std::int64_t from = a.size() > 1 ? a[1].get<std::int64_t>() : 0,
                     to = a.size() > 2 ? a[2].get<std::int64_t>() : size;
  if (from < 0 || from > to || to > size) return invalid("index out of range");
  if (all.is_array()) return Value(all.begin() + from, all.begin() + to);
  return Value(all.get<std::string>().substr(static_cast<std::size_t>(from), static_cast<std::size_t>(to - from)));
}

// print puts a blank between two values unless one of them is text; println always does.
std::string printed(const Arguments& a, bool as_line = false) {
  std::string out;
  for (std::size_t n = 0; n < a.size(); ++n) {
    if (n > 0 && (as_line || (!a[n].is_string() && !a[n - 1].is_string()))) out += ' ';
    out += text_of(a[n]);
  }
  return as_line ? out + "\n" : out;
}

// %[flags][width][.precision]verb
struct Verb {
  std::string flags;
  std::size_t width = 0;
  std::optional<std::size_t> precision;
  char letter = '\0';  // none: the format has ended
  bool has(char flag) const { return flags.find(flag) != std::string::npos; }
};

Verb read_verb(const std::string& form, std::size_t& at) {
  const auto number = [&] {
    std::size_t value = 0;
    for (; std::isdigit(static_cast<unsigned char>(form[at])) != 0; ++at)
      value = std::min(value * 10 + static_cast<std::size_t>(form[at] - '0'), kWidthMax);
    return value;
  };
  Verb verb;
  while (std::string_view{"-+0# "}.find(form[at]) != std::string_view::npos) verb.flags += form[at++];
  verb.width = number();
  if (form[at] == '.') {
    ++at;
    verb.precision = number();
  }
  if (at < form.size()) verb.letter = form[at++];
  return verb;
}

std::string unpadded(const Verb& verb, const Value& value) {
  const char letter = verb.letter;
  std::string text = text_of(value);
  if (value.is_string() && verb.precision) text.resize(std::min(text.size(), *verb.precision));
  if (letter == 'v' || (letter == 's' && !value.is_number()) || (letter == 't' && value.is_boolean())) return text;
  if (letter == 'q') return json_of(text);
  if (letter == 'd' && value.is_number_integer()) return verb.has('+') && text[0] != '-' ? "+" + text : text;
  if (letter == 'f' && value.is_number())
    return fmt::format("{:.{}f}", value.get<double>(), verb.precision.value_or(6));
  if ((letter == 'x' || letter == 'X') && (value.is_string() || value.is_number_integer())) {
    text = value.is_string() ? hex(text) : fmt::format("{:x}", value.get<std::int64_t>());
    if (letter == 'X')
      for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    return text;
  }
  return fmt::format("%!{}({}={})", letter, value.is_number_integer() ? "int" : value.type_name(), text);
}

std::string padded(const Verb& verb, const Value& value) {
  std::string text = unpadded(verb, value);
  const auto begins_character = [](unsigned char c) { return (c & 0xc0U) != 0x80; };
  const auto characters = static_cast<std::size_t>(std::count_if(text.begin(), text.end(), begins_character));
  const std::size_t missing = verb.width - std::min(verb.width, characters);
  if (verb.has('-')) return text.append(missing, ' ');
  const bool after_sign = verb.has('0') && value.is_number() && (text[0] == '-' || text[0] == '+');
  return text.insert(after_sign ? 1 : 0, missing, verb.has('0') ? '0' : ' ');
}

Result<Value> formatted(const Arguments& a) {
  const std::string form = text_of(a.at(0));
  std::string out;
  std::size_t next = 1;
  for (std::size_t at = 0; at < form.size();) {
    if (out.size() > kResultBytesMax) return invalid("the result is too long");
    if (form[at++] != '%') {
      out += form[at - 1];
      continue;
    }
    const Verb verb = read_verb(form, at);
    if (verb.letter == '%' || verb.letter == '\0')
      out += verb.letter == '%' ? "%" : "%!(NOVERB)";
    else
      out += next < a.size() ? padded(verb, a[next++]) : fmt::format("%!{}(MISSING)", verb.letter);
  }
  return Value(out);
}

std::string for_html(unsigned char c) {
  static const std::map<char, const char*> entities{
      {'<', "&lt;"}, {'>', "&gt;"}, {'&', "&amp;"}, {'"', "&#34;"}, {'\'', "&#39;"}};
  const auto found = entities.find(static_cast<char>(c));
  return found == entities.end() ? std::string(1, static_cast<char>(c)) : found->second;
}

std::string for_js(unsigned char c) {
  if (c < ' ' || c == '<' || c == '>' || c == '&' || c == '=') return fmt::format("\\u{:04X}", c);
  return (c == '\\' || c == '\'' || c == '"' ? "\\" : "") + std::string(1, static_cast<char>(c));
}

std::string for_url(unsigned char c) {
  const bool is_plain = std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '~';
  return is_plain || c == ' ' ? std::string(1, c == ' ' ? '+' : static_cast<char>(c)) : fmt::format("%{:02X}", c);
}

Function escaping(std::string (*escape)(unsigned char)) {
  return [escape](const Arguments& a) {
    std::string out;
    for (const char c : printed(a)) out += escape(static_cast<unsigned char>(c));
    return Value(out);
  };
}

Value equals_any(const Arguments& a) {
  const Value& first = a.at(0);
  return first == a.at(1) || std::find(a.begin() + 1, a.end(), first) != a.end();
}

// Of `and` and `or`: the run has returned an earlier argument if that decides.
Value last_of(const Arguments& a) { return a.at(a.size() - 1); }

}  // namespace

const Functions& predefined_functions() {
  static const Functions table{{"and", last_of},
                               {"or", last_of},
                               {"not", [](const Arguments& a) { return Value(!is_true(a.at(0))); }},
                               {"len", [](const Arguments& a) { return Value(length_of(a.at(0))); }},
                               {"index", index_of},
                               {"slice", slice_of},
                               {"print", [](const Arguments& a) { return Value(printed(a)); }},
                               {"println", [](const Arguments& a) { return Value(printed(a, true)); }},
                               {"printf", formatted},
                               {"html", escaping(for_html)},
                               {"js", escaping(for_js)},
                               {"urlquery", escaping(for_url)},
                               {"eq", equals_any},
                               {"ne", [](const Arguments& a) { return Value(a.at(0) != a.at(1)); }},
                               {"lt", [](const Arguments& a) { return Value(a.at(0) < a.at(1)); }},
                               {"le", [](const Arguments& a) { return Value(a.at(0) <= a.at(1)); }},
                               {"gt", [](const Arguments& a) { return Value(a.at(0) > a.at(1)); }},
                               {"ge", [](const Arguments& a) { return Value(a.at(0) >= a.at(1)); }}};
  return table;
}

bool is_true(const Value& value) {
  if (value.is_boolean()) return value.get<bool>();
  return value.is_number() ? value != 0 : length_of(value) > 0;
}

std::string text_of(const Value& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.is_null()) return "<no value>";
  if (!value.is_structured()) return json_of(value);
  std::vector<std::string> parts;
  if (value.is_array()) {
    for (const Value& each : value) parts.push_back(text_of(each));
    return fmt::format("[{}]", fmt::join(parts, " "));
  }
  std::map<std::string, const Value*> sorted;
  for (const auto& each : value.items()) sorted[each.key()] = &each.value();
  parts.reserve(sorted.size());
  for (const auto& [key, each] : sorted) parts.push_back(key + ":" + text_of(*each));
  return fmt::format("map[{}]", fmt::join(parts, " "));
}

}  // namespace skein::go_template
