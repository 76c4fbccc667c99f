#include "tools/skein/compose/compose_types.h"

#include <algorithm>
#include <string>

#include "events/base/sizes.h"
#include "tools/skein/compose/compose_fields.h"
#include "tools/skein/compose/compose_support.h"
#include "tools/skein/compose/compose_variables.h"

namespace skein::cli {
namespace {

using enum FieldKind;

Result<void> must_be(bool is_right, const std::string& path, const char* what) {
  return is_right ? Result<void>{} : invalid(path + " must be a " + what);
}

bool is_word_or_number(const YamlValue& value) { return value.is_string() || value.is_number(); }
bool is_list_of_words(const YamlValue& value) {
  return value.is_array() && std::ranges::all_of(value, is_word_or_number);
}

Result<void> convert_text(YamlValue& value, Result<YamlValue> (*convert)(const std::string&)) {
  Result<YamlValue> converted = value.is_string() ? convert(value.get<std::string>()) : value;
  if (!converted) return converted.refusal();
  value = *std::move(converted);
  return {};
}

Result<YamlValue> bytes_in_text(const std::string& text) {
  const Result<std::int64_t> count = parse_size(text);
  return count ? Result<YamlValue>{YamlValue(*count)} : count.refusal();
}

Result<void> check_mapping(std::span<const Field> fields, YamlValue& value, const std::string& path,
                           bool (*is_other_key)(std::string_view) = nullptr);

Result<void> check_entry(const Field& field, YamlValue& entry, const std::string& path) {
  if (field.kind == objects) return check_mapping(field.fields, entry, path);
  if (field.kind == networks)
    return entry.is_null() ? Result<void>{}
                           : check_mapping(long_form_fields(networks), entry, path, is_attachment_key_of_one_host);
  if (field.kind == ulimits && !entry.is_object())
    return must_be(convert_text(entry, number_in_text) && entry.is_number(), path, "number or mapping");
  if (entry.is_string() || (field.kind == ports && entry.is_number())) return {};
  if (auto checked = check_mapping(long_form_fields(field.kind), entry, path); !checked) return checked;
  for (const auto& [kind, key] : {std::pair{ports, "target"}, std::pair{volumes, "target"}, std::pair{files, "source"},
                                  std::pair{env_files, "path"}, std::pair{ulimits, "soft"}, std::pair{ulimits, "hard"}})
    if (field.kind == kind && !entry.contains(key)) return invalid(path + " " + key + " is required");
  return {};
}

Result<void> check_entries(const Field& field, YamlValue& value, const std::string& path) {
  const bool is_named = field.kind == networks || field.kind == ulimits;
  if (field.kind == networks && is_list_of_words(value)) return {};
  if (field.kind == env_files && value.is_string()) return {};
  if (is_named ? !value.is_object() : !value.is_array()) return must_be(false, path, is_named ? "mapping" : "list");
  for (const auto& [key, entry] : value.items())
    if (auto checked = check_entry(field, entry, path + "." + key); !checked) return checked;
  return {};
}

Result<void> check_value(const Field& field, YamlValue& value, const std::string& path) {
  const auto is_primitive = [](const YamlValue& each) { return each.is_primitive(); };
  switch (field.kind) {
    case text:
    case duration:
    case given_duration:
    case size:
      if (value.is_primitive()) value = text_of(value);
      return must_be(value.is_string(), path, "string");
    case flag:
    case given_flag:
      return must_be(convert_text(value, flag_in_text) && value.is_boolean(), path, "boolean");
    case number:
    case given_number:
    case bytes:
      return must_be(convert_text(value, field.kind == bytes ? bytes_in_text : number_in_text) && value.is_number(),
                     path, "number");
    case texts:
    case words:
    case check:
      return must_be(is_word_or_number(value) || is_list_of_words(value), path, "string or list of strings");
    case pairs:
    case environment:
      return must_be(value.is_structured() && std::ranges::all_of(value, is_primitive), path,
                     "mapping or list of strings");
    case hosts:
    case dependencies:
      return must_be(value.is_object() || is_list_of_words(value), path, "mapping or list of strings");
    case external:
      return must_be(convert_text(value, flag_in_text) && (value.is_boolean() || value.is_object()), path, "boolean");
    case object:
    case given_object:
      if (std::string_view{field.name} != "build") return check_mapping(field.fields, value, path);
      // The builder checks the keys that the table lacks.
      return value.is_string() ? Result<void>{}
                               : check_mapping(field.fields, value, path, [](std::string_view) { return true; });
    case any:
      return {};
    default:
      return check_entries(field, value, path);
  }
}

Result<void> check_mapping(std::span<const Field> fields, YamlValue& value, const std::string& path,
                           bool (*is_other_key)(std::string_view)) {
  if (!value.is_object()) return must_be(false, path, "mapping");
  for (const auto& [key, each] : value.items()) {
    const auto field = std::ranges::find(fields, key, &Field::name);
    if (field == fields.end() && !key.starts_with("x-") && (is_other_key == nullptr || !is_other_key(key)))
      return invalid(path + " Additional property " + key + " is not allowed");
    if (field == fields.end()) continue;
    if (auto checked = each.is_null() ? Result<void>{} : check_value(*field, each, path + "." + key); !checked)
      return checked;
  }
  std::erase_if(value.get_ref<YamlValue::object_t&>(), [](const auto& each) {
    return each.second.is_null() && each.first != "command" && each.first != "entrypoint";  // these reset a value
  });
  return {};
}

Result<void> check_section(const ComposeSection& section, YamlValue& value) {
  const bool is_services = std::string_view{section.name} == "services";
  if (!value.is_object() && !value.is_null()) return must_be(false, section.name, "mapping");
  for (const auto& [name, each] : value.items()) {
    if (each.is_null() && !is_services) continue;
    if (auto checked = check_mapping(section.fields, each, section.name + ("." + name),
                                     is_services ? is_key_of_one_host : nullptr);
        !checked)
      return checked;
  }
  return {};
}

}  // namespace

Result<void> check_types(YamlValue& document) {
  for (const auto& [key, value] : document.items()) {
    const auto section = std::ranges::find(compose_sections(), key, &ComposeSection::name);
    Result<void> checked;
    if (section != compose_sections().end())
      checked = check_section(*section, value);
    else if (key == "version" || key == "name")
      checked = must_be(value.is_string(), key, "string");
    else if (key == "include")
      checked = must_be(value.is_array(), key, "list");
    else if (key == "jobs")
      checked =
          invalid("jobs is not supported: use a service with deploy.mode replicated-job, and the label skein.cron");
    else if (key != "models" && !key.starts_with("x-"))
      checked = invalid("(root) Additional property " + key + " is not allowed");
    if (!checked) return checked;
  }
  return {};
}

}  // namespace skein::cli
