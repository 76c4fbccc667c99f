#include "tools/skein/compose/compose_variables.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>
#include <vector>

#include "events/base/text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr int kDefaultsDepthMax = 100;

bool begins_name(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool in_name(char c) { return begins_name(c) || std::isdigit(static_cast<unsigned char>(c)) != 0; }

// The position after the name that begins at `at`.
std::size_t end_of_name(std::string_view text, std::size_t at) {
  if (at == text.size() || !begins_name(text[at])) return at;
  while (at < text.size() && in_name(text[at])) ++at;
  return at;
}

// Whether ":-default", "-default", ":?error" or "?error" begins at `at`.
bool has_operator(std::string_view text, std::size_t at, bool may_be_plus = false) {
  if (at < text.size() && text[at] == ':') ++at;
  return at < text.size() && (text[at] == '-' || text[at] == '?' || (may_be_plus && text[at] == '+'));
}

// The position of the brace that closes the one before `at`. If braces are not balanced, it is the first closing one.
std::size_t closing_brace(std::string_view text, std::size_t at) {
  int open = 0;
  for (std::size_t i = at; i < text.size(); ++i) {
    if (text[i] == '{') ++open;
    if (text[i] == '}' && open-- == 0) return i;
  }
  return std::min(text.find('}', at), text.size());
}

class Substitution {
 public:
  // `depth`: of how many variables the text is the default.
  Substitution(const std::string& text, const Environment& environment, ComposeSyntax syntax, int depth)
      : text_{text}, environment_{environment}, syntax_{syntax}, depth_{depth} {}

  Result<std::string> run() {
    if (depth_ > kDefaultsDepthMax) return invalid("defaults are nested more than 100 deep");
    for (std::size_t dollar = 0; (dollar = text_.find('$', at_)) != std::string::npos;) {
      out_.append(text_, at_, dollar - at_);
      at_ = dollar + 1;
      if (!is_dockers() && end_of_name(text_, at_) == at_ && text_[at_] != '{' && text_[at_] != '$') {
        out_ += '$';
      } else if (is_dockers() && depth_ > 0 && !is_variable_in_default()) {
        const std::size_t length = text_.compare(at_, 1, "$") == 0 ? 2 : 1;
        out_.append(length, '$');
        at_ = dollar + length;
      } else if (auto done = variable(); !done) {
        return done.refusal();
      }
    }
    return out_.append(text_, at_);
  }

 private:
  bool is_dockers() const { return syntax_ == ComposeSyntax::docker; }
  Refusal no_variable() const { return invalid(in_quotes(text_)); }

  // After a "$" in a default: a complete ${NAME...}, or the name of a variable that is set.
  bool is_variable_in_default() const {
    const bool braced = text_.compare(at_, 1, "{") == 0;
    const std::size_t begin = braced ? at_ + 1 : at_;
    const std::size_t end = end_of_name(text_, begin);
    if (end == begin) return false;
    if (!braced) return environment_(text_.substr(begin, end - begin)).has_value();
    const std::size_t close = closing_brace(text_, end);
    return close < text_.size() && (close == end || has_operator(text_, end));
  }

  // Replaces the variable after a "$".
  Result<void> variable() {
    if (text_.compare(at_, 1, "$") == 0) return out_ += text_[at_++], Result<void>{};
    const bool braced = text_.compare(at_, 1, "{") == 0;
    if (braced) ++at_;
    const std::size_t end = end_of_name(text_, at_);
    if (end == at_) return no_variable();
    const std::string name = text_.substr(at_, end - at_);
    std::size_t close = braced ? closing_brace(text_, end) : std::min(text_.find('}', end), text_.size());
    const bool with_operator = (braced || (is_dockers() && depth_ == 0)) && has_operator(text_, end, !is_dockers());
    if (!with_operator && !braced) close = end;
    if (braced && (close == text_.size() || (!with_operator && close != end))) return no_variable();
    at_ = close + (braced ? 1 : 0);
    return put(name, text_.substr(end, close - end), braced);
  }

  // `rest`: the operator and its operand.
  Result<void> put(const std::string& name, std::string rest, bool braced) {
    const auto value = environment_(name);
    const bool may_be_empty = !rest.starts_with(':');
    if (!may_be_empty) rest.erase(0, 1);
    const bool is_set = value && (may_be_empty || !value->empty());
    if (rest.empty() || is_set != rest.starts_with('+')) return out_ += value.value_or(""), Result<void>{};
    if (rest.front() == '?')
      return invalid(in_quotes("required variable " + name + " is missing a value: " + rest.substr(1)));
    if (!braced) return out_ += rest.substr(1), Result<void>{};
    const std::string operand = rest.substr(1);
    const auto other = Substitution(operand, environment_, syntax_, depth_ + 1).run();
    if (!other) return other.refusal();
    out_ += *other;
    return {};
  }

  const std::string& text_;
  const Environment& environment_;
  const ComposeSyntax syntax_;
  const int depth_;
  std::size_t at_ = 0;
  std::string out_;
};

// ---- documents ----

enum class Type : unsigned char { number, boolean };
struct Typed {
  std::string_view path;  // "*": any key, "[]": any element of a list
  Type type;
};
constexpr std::array kTyped{
    Typed{"services.*.configs.[].mode", Type::number},
    Typed{"services.*.secrets.[].mode", Type::number},
    Typed{"services.*.healthcheck.retries", Type::number},
    Typed{"services.*.healthcheck.disable", Type::boolean},
    Typed{"services.*.deploy.replicas", Type::number},
    Typed{"services.*.deploy.update_config.parallelism", Type::number},
    Typed{"services.*.deploy.update_config.max_failure_ratio", Type::number},
    Typed{"services.*.deploy.rollback_config.parallelism", Type::number},
    Typed{"services.*.deploy.rollback_config.max_failure_ratio", Type::number},
    Typed{"services.*.deploy.restart_policy.max_attempts", Type::number},
    Typed{"services.*.deploy.placement.max_replicas_per_node", Type::number},
    Typed{"services.*.ports.[].target", Type::number},
    Typed{"services.*.ports.[].published", Type::number},
    Typed{"services.*.ulimits.*", Type::number},
    Typed{"services.*.ulimits.*.hard", Type::number},
    Typed{"services.*.ulimits.*.soft", Type::number},
    Typed{"services.*.oom_score_adj", Type::number},
    Typed{"services.*.privileged", Type::boolean},
    Typed{"services.*.read_only", Type::boolean},
    Typed{"services.*.stdin_open", Type::boolean},
    Typed{"services.*.tty", Type::boolean},
    Typed{"services.*.volumes.[].read_only", Type::boolean},
    Typed{"services.*.volumes.[].volume.nocopy", Type::boolean},
    Typed{"networks.*.external", Type::boolean},
    Typed{"networks.*.internal", Type::boolean},
    Typed{"networks.*.attachable", Type::boolean},
    Typed{"volumes.*.external", Type::boolean},
    Typed{"secrets.*.external", Type::boolean},
    Typed{"configs.*.external", Type::boolean},
};

using Path = std::vector<std::string>;

bool matches(std::string_view pattern, const Path& path) {
  for (std::size_t i = 0; i < path.size(); ++i) {
    const std::size_t dot = std::min(pattern.find('.'), pattern.size());
    const std::string_view part = pattern.substr(0, dot);
    if (part != "*" && part != path[i]) return false;
    if ((dot == pattern.size()) != (i + 1 == path.size())) return false;
    pattern.remove_prefix(std::min(dot + 1, pattern.size()));
  }
  return true;
}

Result<void> interpolate_text(YamlValue& value, const Path& path, const Environment& environment,
                              ComposeSyntax syntax) {
  const std::string before = value.get<std::string>();
  if (before.find('$') == std::string::npos) return {};
  const auto text = interpolated(before, environment, syntax);
  if (!text)
    return invalid("invalid interpolation format for " + join_text(path, ".") + ": " + text.refusal().text +
                   "; you may need to escape any $ with another $");
  value = *text;
  const auto typed = std::ranges::find_if(kTyped, [&](const Typed& each) { return matches(each.path, path); });
  if (typed == kTyped.end() || syntax != ComposeSyntax::docker) return {};
  auto as_type = typed->type == Type::number ? number_in_text(*text) : flag_in_text(*text);
  if (!as_type)
    return invalid("error while interpolating " + join_text(path, ".") +
                   ": failed to cast to expected type: " + as_type.refusal().text);
  value = *std::move(as_type);
  return {};
}

Result<void> interpolate(YamlValue& value, Path& path, const Environment& environment, ComposeSyntax syntax) {
  if (value.is_string()) return interpolate_text(value, path, environment, syntax);
  if (!value.is_structured()) return {};
  for (const auto& [key, each] : value.items()) {
    path.push_back(value.is_array() ? "[]" : key);
    if (auto done = interpolate(each, path, environment, syntax); !done) return done;
    path.pop_back();
  }
  return {};
}

}  // namespace

Result<YamlValue> number_in_text(const std::string& text) {
  auto value = parse_yaml(text);
  if (value && value->is_number()) return value;
  return invalid("strconv.Atoi: parsing " + in_quotes(text) + ": invalid syntax");
}

Result<YamlValue> flag_in_text(const std::string& text) {
  const std::string word = lower(text);
  if (word == "y" || word == "yes" || word == "true" || word == "on") return YamlValue(true);
  if (word == "n" || word == "no" || word == "false" || word == "off") return YamlValue(false);
  return invalid("invalid boolean: " + text);
}

Result<std::string> interpolated(const std::string& text, const Environment& environment, ComposeSyntax syntax) {
  return Substitution{text, environment, syntax, 0}.run();
}

Result<void> interpolate(YamlValue& document, const Environment& environment, ComposeSyntax syntax) {
  Path path;
  return interpolate(document, path, environment, syntax);
}

void escape_variables(YamlValue& document) {
  if (document.is_string()) {
    std::string out;
    for (const char c : document.get_ref<const std::string&>()) out += c == '$' ? "$$" : std::string{c};
    document = std::move(out);
  }
  if (document.is_structured())
    for (YamlValue& each : document) escape_variables(each);
}

}  // namespace skein::cli
