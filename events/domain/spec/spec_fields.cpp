#include "events/domain/spec/spec_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/base/sizes.h"
#include "events/domain/image_pins.h"
#include "events/domain/spec/spec_changes.h"
#include "events/domain/value_fields.h"
#include "events/proto/types.pb.h"

namespace skein::spec_fields {
namespace {

using google::protobuf::Message;

constexpr auto kFieldNames = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"skein.ServiceSpec.task", ""},
    {"skein.ServiceSpec.replicated", ""},
    {"skein.ServiceSpec.replicated_job", ""},
    {"skein.ServiceSpec.endpoint", ""},
    {"skein.ServiceSpec.networks", "legacy_networks"},
    {"skein.EndpointSpec.mode", "endpoint_mode"},
    {"skein.TaskSpec.container", ""},
    {"skein.TaskSpec.resources", ""},
    {"skein.ContainerSpec.labels", "container_labels"},
    {"skein.ContainerSpec.command", "entrypoint"},
    {"skein.ContainerSpec.dir", "workdir"},
    {"skein.ContainerSpec.stop_grace_ns", "stop_grace_period"},
    {"skein.ContainerSpec.pin", "pinned_image"},
    {"skein.ContainerSpec.pull", ""},
    {"skein.PullOptions.auth_payload", kRegistryAuthField},
    {"skein.Resources.nano_cpus", "cpus"},
    {"skein.FileSpec.payload", "content"},
    {"skein.FileSpec.payload_size", "content"},
});

// A key of several fields has them in the order of this list.
constexpr auto kKeyFields = std::to_array<std::string_view>({
    "skein.Mount.target",
    "skein.PortConfig.target_port",
    "skein.PortConfig.protocol",
    "skein.FileReference.name",
    "skein.NetworkAttachmentConfig.target",
    "skein.Ulimit.name",
    "skein.GenericResource.kind",
    "skein.Platform.os",
    "skein.Platform.architecture",
    "skein.IpamConfig.subnet",
    "skein.ExternalCa.url",
});

// Lists of texts whose order has no meaning. Other lists of texts are one value.
constexpr auto kSetFields = std::to_array<std::string_view>({
    "skein.ContainerSpec.groups",
    "skein.ContainerSpec.hosts",
    "skein.ContainerSpec.cap_add",
    "skein.ContainerSpec.cap_drop",
    "skein.DnsConfig.options",
    "skein.Placement.constraints",
    "skein.NetworkAttachmentConfig.aliases",
});

constexpr auto kOctalFields = std::to_array<std::string_view>({"skein.FileReference.mode", "skein.Mount.tmpfs_mode"});

bool is_listed(std::span<const std::string_view> names, const Field& field) {
  return std::ranges::find(names, field.full_name()) != names.end();
}

bool is_environment(const Field& field) { return field.full_name() == "skein.ContainerSpec.env"; }

bool is_concealed(const Field& field) {
  return field.type() == Field::TYPE_BYTES || field.full_name() == "skein.FileSpec.payload_size";
}

std::string exact_size(std::int64_t bytes) {
  const std::string text = binary_size(bytes);
  const Result<std::int64_t> read_back = parse_size(text);
  return read_back && *read_back == bytes ? text : fmt::format("{}B", bytes);
}

// Empty for a limit of 0, which means none.
std::string quantity_text(const Field& field, std::int64_t number) {
  if (field.name().ends_with("_ns")) return go_duration(number);
  if (field.name().ends_with("_bytes")) return number == 0 ? "" : exact_size(number);
  if (field.name() == "nano_cpus") return number == 0 ? "" : fmt::format("{}", static_cast<double>(number) / 1e9);
  return std::to_string(number);
}

std::string enum_text(const Field& field, int number) {
  const auto* known = field.enum_type()->FindValueByNumber(number);
  std::string text = known != nullptr ? lower_case(known->name()) : std::to_string(number);
  std::ranges::replace(text, '_', '-');
  return text;
}

// `at`: the position in a list; unused for a singular field.
std::string scalar_text(const Message& in, const Field& field, int at = 0) {
  const auto& get = *in.GetReflection();
  const bool many = field.is_repeated();
  switch (field.cpp_type()) {
    case Field::CPPTYPE_STRING:
      return many ? get.GetRepeatedString(in, &field, at) : get.GetString(in, &field);
    case Field::CPPTYPE_BOOL:
      return (many ? get.GetRepeatedBool(in, &field, at) : get.GetBool(in, &field)) ? "true" : "false";
    case Field::CPPTYPE_ENUM:
      return enum_text(field, many ? get.GetRepeatedEnumValue(in, &field, at) : get.GetEnumValue(in, &field));
    case Field::CPPTYPE_INT64:
      return quantity_text(field, many ? get.GetRepeatedInt64(in, &field, at) : get.GetInt64(in, &field));
    case Field::CPPTYPE_INT32:
      return std::to_string(many ? get.GetRepeatedInt32(in, &field, at) : get.GetInt32(in, &field));
    case Field::CPPTYPE_UINT64:
      return std::to_string(many ? get.GetRepeatedUInt64(in, &field, at) : get.GetUInt64(in, &field));
    case Field::CPPTYPE_UINT32: {
      const std::uint32_t number = many ? get.GetRepeatedUInt32(in, &field, at) : get.GetUInt32(in, &field);
      return is_listed(kOctalFields, field) ? fmt::format("{:04o}", number) : std::to_string(number);
    }
    case Field::CPPTYPE_DOUBLE:
      return fmt::format("{}", many ? get.GetRepeatedDouble(in, &field, at) : get.GetDouble(in, &field));
    case Field::CPPTYPE_FLOAT:
      return fmt::format("{}", many ? get.GetRepeatedFloat(in, &field, at) : get.GetFloat(in, &field));
    case Field::CPPTYPE_MESSAGE:
      break;
  }
  return (many ? get.GetRepeatedMessage(in, &field, at) : get.GetMessage(in, &field)).SerializeAsString();
}

// In quotes unless it is one plain word.
std::string shell_word(const std::string& word) {
  if (!word.empty() && word.find_first_of(" \"\\") == std::string::npos) return word;
  std::string out = "\"";
  for (const char c : word) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

Value words_of(const Part& part, const Field& field) {
  Value value;
  std::string text;
  for (int at = 0; at < part.real->GetReflection()->FieldSize(*part.real, &field); ++at) {
    value.words.push_back(scalar_text(*part.real, field, at));
    text += (at == 0 ? "" : " ") + shell_word(scalar_text(*part.shown, field, at));
  }
  if (!value.words.empty()) value.text = std::move(text);
  return value;
}

Value single_value(const Part& part, const Field& field) {
  if (field.has_presence() && !part.real->GetReflection()->HasField(*part.real, &field)) return {};
  std::string real = scalar_text(*part.real, field);
  if (real.empty()) return {};
  if (field.message_type() != ImagePin::descriptor()) return {{std::move(real)}, scalar_text(*part.shown, field)};
  const auto& pin = dynamic_cast<const ImagePin&>(*part_of(part, field).real);
  return {{std::string{image_pins::identity_of(pin.image())}}, image_pins::short_image_id(pin.image())};
}

Entry variable_entry(const std::string& real, const std::string& shown) {
  const std::string name = real.substr(0, real.find('='));
  if (!is_variable_name(name)) return {"?", {{real}, shown}};
  if (name.size() == real.size()) return {name, {{}, ""}};
  return {name, {{real.substr(name.size() + 1)}, shown.substr(std::min(shown.size(), name.size() + 1))}};
}

Entry message_entry(const Message& real, const Message& shown, int at) {
  if (const auto* label = dynamic_cast<const Label*>(&real))
    return {label->key(), {{label->value()}, dynamic_cast<const Label&>(shown).value()}};
  std::optional<std::string> key;
  for (const std::string_view name : kKeyFields) {
    const std::size_t dot = name.rfind('.');
    if (name.substr(0, dot) != real.GetDescriptor()->full_name()) continue;
    const Field& field = *real.GetDescriptor()->FindFieldByName(std::string{name.substr(dot + 1)});
    key = (key ? *key + "/" : "") + scalar_text(real, field);
  }
  return {key.value_or(std::to_string(at + 1)), {{real.SerializeAsString()}, ""}, {&real, &shown}};
}

}  // namespace

Shape shape_of(const Field& field) {
  const bool has_fields = field.message_type() != nullptr && field.message_type() != ImagePin::descriptor();
  if (!field.is_repeated()) return has_fields ? Shape::message : Shape::value;
  return has_fields || is_environment(field) || is_listed(kSetFields, field) ? Shape::list : Shape::value;
}

std::string name_of(const Field& field) {
  for (const auto& [full_name, name] : kFieldNames)
    if (full_name == field.full_name()) return std::string{name};
  std::string_view name = field.name();
  for (const std::string_view suffix : {"_ns", "_bytes", "_json"})
    if (name.ends_with(suffix)) name.remove_suffix(suffix.size());
  return std::string{name};
}

bool is_key(const Field& field) { return is_listed(kKeyFields, field); }

Value value_of(const Part& part, const Field& field) {
  Value value = field.is_repeated() ? words_of(part, field) : single_value(part, field);
  value.concealed = is_concealed(field);
  if (value.concealed) value.text.reset();
  return value;
}

Part part_of(const Part& part, const Field& field) {
  const auto& get = *part.real->GetReflection();
  return {&get.GetMessage(*part.real, &field), &get.GetMessage(*part.shown, &field)};
}

std::vector<Entry> entries_of(const Part& part, const Field& field) {
  const auto& get = *part.real->GetReflection();
  std::vector<Entry> entries;
  for (int at = 0; at < get.FieldSize(*part.real, &field); ++at) {
    if (field.message_type() != nullptr) {
      entries.push_back(message_entry(get.GetRepeatedMessage(*part.real, &field, at),
                                      get.GetRepeatedMessage(*part.shown, &field, at), at));
    } else if (is_environment(field)) {
      entries.push_back(variable_entry(scalar_text(*part.real, field, at), scalar_text(*part.shown, field, at)));
    } else {
      entries.push_back({scalar_text(*part.real, field, at), {{}, ""}});
    }
  }
  return entries;
}

}  // namespace skein::spec_fields
