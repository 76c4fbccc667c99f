#include "tools/skein/compose/compose_merge.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "tools/skein/compose/compose_fields.h"

namespace skein::cli {
namespace {

using enum FieldKind;

void merge_fields(std::span<const Field> fields, const YamlValue& from, YamlValue& into);

// Keeps the last entry for each value of `key`, sorted by it. Entries without the key count as equal.
void join_lists(const char* key, const YamlValue& from, YamlValue& into) {
  std::map<YamlValue, YamlValue> joined;
  const auto add = [&](const YamlValue& list) {
    for (const YamlValue& each : list) joined[each.contains(key) ? each[key] : YamlValue(0)] = each;
  };
  add(into);
  add(from);
  into = YamlValue::array();
  for (const auto& [value, each] : joined) into.push_back(each);
}

// Options belong to a driver, so they are dropped if the driver changes.
void merge_logging(const YamlValue& from, YamlValue& into) {
  const std::string driver = from.value("driver", ""), before = into.value("driver", "");
  if (!driver.empty() && !before.empty() && driver != before) {
    into = from;
    return;
  }
  if (before.empty() && !driver.empty()) into["driver"] = driver;
  if (from.contains("options") && into.contains("options")) into["options"].update(from["options"]);
}

void merge_networks(const YamlValue& from, YamlValue& into) {
  for (const auto& [name, options] : from.items()) {
    YamlValue& before = into[name];
    if (options.is_null()) continue;
    if (before.is_null()) {
      before = options;
      continue;
    }
    before.erase("aliases");
    for (const char* key : {"aliases", "ipv4_address", "ipv6_address"})
      if (options.contains(key)) before[key] = options[key];
  }
}

// A variable that is missing or empty does not replace an earlier value.
void merge_environment(const YamlValue& from, YamlValue& into) {
  for (const auto& [name, value] : from.items()) {
    YamlValue& before = into[name];
    if (before.is_null() || (!value.is_null() && !is_empty_text(value))) before = value;
  }
}

void merge_field(const Field& field, const YamlValue& from, YamlValue& into) {
  switch (field.kind) {
    case texts:
    case hosts:
    case env_files:
    case dependencies:
    case any:
      for (const YamlValue& each : from)  // the schema forbids duplicates
        if (std::find(into.begin(), into.end(), each) == into.end()) into.push_back(each);
      return;
    case check:
    case objects:
      into.insert(into.end(), from.begin(), from.end());
      return;
    case pairs:
    case ulimits:
      into.update(from);
      return;
    case environment:
      return merge_environment(from, into);
    case networks:
      return merge_networks(from, into);
    case object:
    case given_object:
      return std::string_view{field.name} == "logging" ? merge_logging(from, into)
                                                       : merge_fields(field.fields, from, into);
    case given_flag:
      into = into == true || from == true;
      return;
    case given_duration:
      if (from != "0s") into = from;
      return;
    default:
      into = from;
  }
}

const char* key_of(FieldKind kind) {
  return kind == ports ? "published" : kind == volumes ? "target" : kind == files ? "source" : nullptr;
}

void merge_fields(std::span<const Field> fields, const YamlValue& from, YamlValue& into) {
  for (const Field& field : fields) {
    const bool there = into.contains(field.name), comes = from.contains(field.name);
    if (const char* key = key_of(field.kind); key != nullptr && there)  // a list only in the later file is kept
      join_lists(key, comes ? from[field.name] : YamlValue::array(), into[field.name]);
    else if (there && comes)
      merge_field(field, from[field.name], into[field.name]);
    else if (comes)
      into[field.name] = from[field.name];
  }
}

// Merges extension fields (x-...); maps are merged by key.
void merge_extensions(const YamlValue& from, YamlValue& into) {
  for (const auto& [name, value] : from.items()) {
    if (!name.starts_with("x-")) continue;
    if (into.contains(name) && into[name].is_object() && value.is_object())
      into[name].merge_patch(value);
    else
      into[name] = value;
  }
}

}  // namespace

void merge_compose(const YamlValue& from, YamlValue& into) {
  for (const char* part : {"networks", "volumes", "secrets", "configs"})
    if (from.contains(part)) into[part].update(from[part]);
  for (const auto& [name, service] : from["services"].items()) {
    YamlValue& before = into["services"][name];
    if (before.is_null()) {
      before = service;
      continue;
    }
    merge_fields(service_fields(), service, before);
    merge_extensions(service, before);
  }
}

}  // namespace skein::cli
