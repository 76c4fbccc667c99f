#include "tools/skein/compose/compose_schema.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/skein/compose/compose_schemas.h"
#include "tools/skein/flags/port_spec.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr const char* kNewest = "3.13";

struct Mistake {
  std::string field;  // "services.web"
  std::string what;
  bool of_type = false;
  bool of_choice = false;  // the value matches none of several schemas; the next mistake has details
};

// The result of checking a value against one schema. The mistakes of the schema with the best score are reported.
struct Verdict {
  std::vector<Mistake> mistakes;
  int score = 0;

  bool valid() const { return mistakes.empty(); }
  void add(Mistake mistake) {
    mistakes.push_back(std::move(mistake));
    score -= 2;
  }
  void add(Verdict other) {
    std::ranges::move(other.mistakes, std::back_inserter(mistakes));
    score += other.score;
  }
};

std::string_view type_of(const YamlValue& value) {
  if (value.is_null()) return "null";
  if (value.is_boolean()) return "boolean";
  if (value.is_string()) return "string";
  if (value.is_array()) return "array";
  if (value.is_object()) return "object";
  const bool whole = value.is_number_integer() || value.get<double>() == std::floor(value.get<double>());
  return whole ? "integer" : "number";
}

std::string for_people(const std::string& type) {
  return type == "object" ? "mapping" : type == "array" ? "list" : type;
}

std::string for_people(const YamlValue& types) {
  if (types.is_string()) return for_people(types.get<std::string>());
  std::string out;
  for (std::size_t i = 0; i < types.size(); ++i)
    out += (i == 0 ? "" : i + 1 == types.size() ? " or " : ", ") + for_people(types[i].get<std::string>());
  return out;
}

bool fits_type(const YamlValue& types, std::string_view type) {
  const auto is = [type](const YamlValue& each) { return each == type || (each == "number" && type == "integer"); };
  return types.is_array() ? std::ranges::any_of(types, is) : is(types);
}

bool fits_format(const std::string& format, const YamlValue& value) {
  if (format == "ports") return static_cast<bool>(parse_port_spec(text_of(value)));
  if (format != "duration") return true;
  const std::string text = text_of(value);
  return text.find('d') == std::string::npos && static_cast<bool>(parse_duration(text));  // Go's durations have no days
}

class Schema {
 public:
  explicit Schema(const YamlValue& root) : root_{root} {}

  Verdict check(const YamlValue& schema, const YamlValue& value, const std::string& field) {
    if (schema.contains("$ref")) return check(referred(schema["$ref"]), value, field);
    Verdict out;
    if (schema.contains("type") && !fits_type(schema["type"], type_of(value))) {
      out.add({field, "must be a " + for_people(schema["type"]), true});
      return out;
    }
    if (schema.contains("oneOf")) check_choice(schema["oneOf"], value, field, out);
    ++out.score;
    if (value.is_object()) check_object(schema, value, field, out);
    if (value.is_array()) check_array(schema, value, field, out);
    check_scalar(schema, value, field, out);
    ++out.score;
    return out;
  }

 private:
  // "#/definitions/service"
  const YamlValue& referred(const std::string& reference) const {
    return root_.at(YamlValue::json_pointer{reference.substr(1)});
  }

  void check_choice(const YamlValue& schemas, const YamlValue& value, const std::string& field, Verdict& out) {
    std::size_t valid = 0;
    std::optional<Verdict> best;
    for (const YamlValue& each : schemas) {
      Verdict verdict = check(each, value, field);
      if (verdict.valid())
        ++valid;
      else if (!best || verdict.score > best->score)
        best = std::move(verdict);
    }
    if (valid == 1) return;
    out.add({field, "Must validate one and only one schema (oneOf)", false, true});
    if (valid == 0 && best) out.add(*std::move(best));
  }

  void check_object(const YamlValue& schema, const YamlValue& value, const std::string& field, Verdict& out) {
    for (const YamlValue& name : schema.value("required", YamlValue::array())) {
      if (value.contains(name.get<std::string>()))
        ++out.score;
      else
        out.add({field, name.get<std::string>() + " is required"});
    }
    const YamlValue& properties = part(schema, "properties");
    for (const auto& [name, each] : value.items()) {
      const bool matched = check_pattern(part(schema, "patternProperties"), name, each, below(field, name), out);
      if (matched || properties.contains(name) || !schema.contains("additionalProperties")) continue;
      const YamlValue& others = schema["additionalProperties"];
      if (others.is_object())
        out.add(check(others, each, below(field, name)));
      else if (!others.get<bool>())
        out.add({field, "Additional property " + name + " is not allowed"});
    }
    ++out.score;
    for (const auto& [name, each] : properties.items())
      if (value.contains(name)) out.add(check(each, value[name], below(field, name)));
  }

  bool check_pattern(const YamlValue& patterns, const std::string& name, const YamlValue& value,
                     const std::string& field, Verdict& out) {
    bool matched = false;
    for (const auto& [pattern, schema] : patterns.items()) {
      if (!RE2::PartialMatch(name, expressions_.try_emplace(pattern, pattern).first->second)) continue;
      matched = true;
      out.add(check(schema, value, field));
    }
    if (matched) ++out.score;
    return matched;
  }

  void check_array(const YamlValue& schema, const YamlValue& value, const std::string& field, Verdict& out) {
    std::map<YamlValue, std::size_t> seen;
    const bool unique = schema.value("uniqueItems", false);
    for (std::size_t i = 0; i < value.size(); ++i) {
      if (schema.contains("items")) out.add(check(schema["items"], value[i], below(field, std::to_string(i))));
      if (!unique) continue;
      const auto [first, is_new] = seen.try_emplace(value[i], i);
      if (!is_new) out.add({field, fmt::format("array items[{},{}] must be unique", first->second, i)});
    }
    ++out.score;
  }

  void check_scalar(const YamlValue& schema, const YamlValue& value, const std::string& field, Verdict& out) {
    if (schema.contains("enum") && std::ranges::find(schema["enum"], value) == schema["enum"].end()) {
      std::string allowed;
      for (const YamlValue& each : schema["enum"]) allowed += (allowed.empty() ? "" : ", ") + each.dump();
      out.add({field, "must be one of the following: " + allowed});
    }
    if (schema.contains("minimum") && value.is_number() && value < schema["minimum"])
      out.add({field, "Must be greater than or equal to " + schema["minimum"].dump()});
    if (const std::string format = schema.value("format", std::string{});
        !format.empty() && !value.is_structured() && !fits_format(format, value))
      out.add({field, "Does not match format '" + format + "'"});
    ++out.score;
  }

  static std::string below(const std::string& field, const std::string& name) {
    return field.empty() ? name : field + "." + name;
  }
  static const YamlValue& part(const YamlValue& schema, const char* name) {
    static const YamlValue kNone = YamlValue::object();
    return schema.contains(name) ? schema[name] : kNone;
  }

  const YamlValue& root_;
  std::map<std::string, RE2> expressions_;
};

std::size_t depth_of(const Mistake& mistake) {
  return static_cast<std::size_t>(std::ranges::count(mistake.field, '.'));
}

// Reports the mistake with the longest path; among equals, one about a type.
std::string told(const std::vector<Mistake>& mistakes) {
  std::size_t chosen = 0;
  for (std::size_t i = 1; i < mistakes.size(); ++i) {
    const std::size_t depth = depth_of(mistakes[i]), deepest = depth_of(mistakes[chosen]);
    if (depth > deepest || (depth == deepest && mistakes[i].of_type && !mistakes[chosen].of_type)) chosen = i;
  }
  const bool more = mistakes[chosen].of_choice && chosen + 1 < mistakes.size();
  const std::string& field = mistakes[chosen].field;
  return (field.empty() ? "(root)" : field) + " " + mistakes[more ? chosen + 1 : chosen].what;
}

}  // namespace

std::string compose_version(const YamlValue& document) {
  const std::string version = document.contains("version") ? text_of(document["version"]) : "";
  return version.empty() || version == "3" ? kNewest : version;
}

Result<void> check_compose(const YamlValue& document, const std::string& version) {
  const std::string_view text = compose_schema_text(version);
  if (text.empty()) return Refusal{Errc::invalid, "unsupported Compose file version: " + version};
  const YamlValue schema = YamlValue::parse(text);
  const Verdict verdict = Schema{schema}.check(schema, document, "");
  if (!verdict.valid()) return Refusal{Errc::invalid, told(verdict.mistakes)};
  return {};
}

}  // namespace skein::cli
