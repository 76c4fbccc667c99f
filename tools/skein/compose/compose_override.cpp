#include "tools/skein/compose/compose_override.h"

#include <algorithm>
#include <map>
#include <string_view>

namespace skein::cli {
namespace {

using enum FieldKind;

// What two entries of a list must not share.
YamlValue identity_of_entry(const Field& field, const YamlValue& entry) {
  if (field.kind == volumes) return entry.value("target", YamlValue());
  if (field.kind == env_files) return entry.is_object() ? entry["path"] : entry;
  if (field.kind == files) {
    const std::string target = entry.value("target", entry.value("source", ""));
    return target.starts_with('/') ? target
                                   : (std::string_view{field.name} == "secrets" ? "/run/secrets/" : "/") + target;
  }
  if (field.kind != ports) return entry;
  YamlValue identity = YamlValue::array();
  for (const char* key : {"host_ip", "published", "target", "protocol"})
    identity.push_back(entry.value(key, YamlValue()));
  return identity;
}

void override_list(const Field& field, const YamlValue& from, YamlValue& into) {
  if (!into.is_array()) into = YamlValue::array();
  std::map<YamlValue, std::size_t> places;
  for (const YamlValue& each : into) places.emplace(identity_of_entry(field, each), places.size());
  for (const YamlValue& each : from)
    into[places.emplace(identity_of_entry(field, each), into.size()).first->second] = each;
}

void override_value(const Field& field, const YamlValue& from, YamlValue& into) {
  switch (field.kind) {
    case texts:
    case hosts:
    case objects:
    case ports:
    case volumes:
    case files:
    case env_files:
      return override_list(field, from, into);
    case pairs:
    case environment:
    case ulimits:
      return into.update(from);
    case dependencies:
      return into.update(from, true);
    case networks:
      if (into.is_null()) into = YamlValue::object();
      for (const auto& [name, options] : from.items())
        if (YamlValue& before = into[name]; !options.is_null())
          override_fields(long_form_fields(networks), options, before);
      return;
    case object:
    case given_object:
      // The options of a log driver do not suit another one.
      if (std::string_view{field.name} == "logging" && from.contains("driver") && into.contains("driver") &&
          from["driver"] != into["driver"])
        into = nullptr;
      return override_fields(field.fields, from, into);
    default:
      into = from;
  }
}

}  // namespace

void override_fields(std::span<const Field> fields, const YamlValue& from, YamlValue& into) {
  if (into.is_null()) into = YamlValue::object();
  for (const auto& [name, value] : from.items()) {
    YamlValue& before = into[name];
    if (const auto field = std::ranges::find(fields, name, &Field::name); field != fields.end())
      override_value(*field, value, before);
    else if (before.is_object() && value.is_object())
      before.update(value, true);
    else
      before = value;
  }
}

void override_document(const YamlValue& from, YamlValue& into) {
  for (const auto& [key, value] : from.items()) {
    const auto section = std::ranges::find(compose_sections(), key, &ComposeSection::name);
    if (section == compose_sections().end()) {
      into[key] = value;
      continue;
    }
    if (!into.contains(key)) into[key] = YamlValue::object();
    for (const auto& [name, object] : value.items()) override_fields(section->fields, object, into[key][name]);
  }
}

void erase_replaced(const std::vector<YamlPath>& replaced, const YamlPath& prefix, YamlValue& from) {
  for (const YamlPath& path : replaced) {
    if (path.size() <= prefix.size() || !std::ranges::starts_with(path, prefix)) continue;
    YamlValue* parent = &from;
    for (std::size_t at = prefix.size(); at + 1 < path.size() && parent != nullptr; ++at)
      parent = parent->contains(path[at]) ? &(*parent)[path[at]] : nullptr;
    if (parent != nullptr && parent->is_object()) parent->erase(path.back());
  }
}

}  // namespace skein::cli
