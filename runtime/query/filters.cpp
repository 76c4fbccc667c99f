#include "runtime/query/filters.h"

#include <algorithm>

#include "events/base/ascii.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

const Refusal kBadFilter{Errc::invalid, "invalid filter"};

Result<std::vector<std::string>> values_of(const nlohmann::json& element) {
  std::vector<std::string> values;
  if (element.is_object()) {
    for (const auto& [value, set] : element.items())
      if (!set.is_boolean() || set.get<bool>()) values.push_back(value);
  } else if (element.is_array()) {
    for (const auto& value : element) {
      if (!value.is_string()) return kBadFilter;
      values.push_back(value.get<std::string>());
    }
  } else {
    return kBadFilter;
  }
  std::sort(values.begin(), values.end());
  return values;
}

Result<void> compile_filters(const std::vector<std::string>& texts, PatternBudget& budget, std::vector<Pattern>& into) {
  for (const std::string& text : texts) {
    auto pattern = Pattern::compile_or_nothing(text, budget);
    if (!pattern) return invalid("invalid filter: " + pattern.refusal().text);
    into.push_back(*std::move(pattern));
  }
  return {};
}

bool has_label(const Labels& labels, std::string_view wanted) {
  const std::size_t equals = wanted.find('=');
  return std::any_of(labels.begin(), labels.end(), [&](const Label& label) {
    return label.key() == wanted.substr(0, equals) &&
           (equals == std::string_view::npos || label.value() == wanted.substr(equals + 1));
  });
}

}  // namespace

Result<Filters> Filters::parse(const std::string& json, const std::vector<std::string_view>& known) {
  Filters filters;
  if (json.empty()) return filters;
  JsonFault fault;
  const auto document = read_json(json, {}, &fault);
  if (fault.kind == JsonFault::Kind::limit) return invalid("invalid filter: " + document.refusal().text);
  if (!document || !document->is_object()) return kBadFilter;
  for (const auto& [key, element] : document->items()) {
    if (std::find(known.begin(), known.end(), key) == known.end())
      return Refusal{Errc::invalid, "invalid filter '" + key + "'"};
    auto values = values_of(element);
    if (!values) return values.refusal();
    if (key == "desired-state" || key == "role" || key == "membership") {  // tables show them with a capital
      for (std::string& value : *values) value = lower_case(value);
      std::ranges::sort(*values);
    }
    filters.values_.emplace(key, std::move(*values));
  }
  // An unset variable in `label!=$KEEP` would let a prune remove everything.
  if (std::ranges::count(filters.values("label!"), std::string{}) > 0)
    return invalid("invalid filter 'label!': the label is empty");
  PatternBudget budget;
  if (auto done = compile_filters(filters.values("name"), budget, filters.names_); !done) return done.refusal();
  if (auto done = compile_filters(filters.values("id"), budget, filters.ids_); !done) return done.refusal();
  return filters;
}

const std::vector<std::string>& Filters::values(std::string_view key) const {
  static const std::vector<std::string> kNone;
  const auto it = values_.find(key);
  return it == values_.end() ? kNone : it->second;
}

bool Filters::exact(std::string_view key, std::string_view text) const {
  const auto& wanted = values(key);
  return wanted.empty() || std::binary_search(wanted.begin(), wanted.end(), text);
}

bool Filters::prefix(std::string_view key, std::string_view text) const {
  const auto& wanted = values(key);
  return wanted.empty() ||
         std::any_of(wanted.begin(), wanted.end(), [&](const std::string& start) { return text.starts_with(start); });
}

bool Filters::contains(std::string_view key, std::string_view text) const {
  const auto& wanted = values(key);
  return wanted.empty() || std::any_of(wanted.begin(), wanted.end(), [&](const std::string& part) {
           return text.find(part) != std::string_view::npos;
         });
}

bool Filters::matches(std::string_view key, std::string_view text) const {
  CHECK(key == "name" || key == "id");
  const auto is_found = [&](const Pattern& pattern) { return pattern.found_in(text); };
  return exact(key, text) || std::ranges::any_of(key == "name" ? names_ : ids_, is_found);
}

bool Filters::labels(std::string_view key, const Labels& labels) const {
  const auto& wanted = values(key);
  const auto& unwanted = values(std::string{key} + "!");
  const auto is_there = [&](const std::string& each) { return has_label(labels, each); };
  return std::all_of(wanted.begin(), wanted.end(), is_there) &&
         std::none_of(unwanted.begin(), unwanted.end(), is_there);
}

Result<bool> Filters::flag(std::string_view key, bool otherwise) const {
  const auto& wanted = values(key);
  if (wanted.empty()) return otherwise;
  const bool yes = wanted.size() == 1 && (wanted.front() == "true" || wanted.front() == "1");
  const bool no = wanted.size() == 1 && (wanted.front() == "false" || wanted.front() == "0");
  if (!yes && !no) return Refusal{Errc::invalid, "invalid filter '" + std::string{key} + "'"};
  return yes;
}

}  // namespace skein
