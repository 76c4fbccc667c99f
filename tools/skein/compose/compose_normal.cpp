#include "tools/skein/compose/compose_normal.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>
#include <utility>

#include "tools/skein/flags/port_spec.h"
#include "tools/skein/flags/spec_flags.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

using enum FieldKind;

std::string without_null(const YamlValue& value) { return value.is_null() ? "" : text_of(value); }

// Parses "a=b" and "a", or {a: b, c: }.
YamlValue pairs_of(const YamlValue& from, bool keep_null) {
  YamlValue out = YamlValue::object();
  const auto nothing = keep_null ? YamlValue(nullptr) : YamlValue("");
  if (from.is_array())
    for (const YamlValue& each : from) {
      const std::string pair = text_of(each);
      const std::size_t equals = pair.find('=');
      out[pair.substr(0, equals)] = equals == std::string::npos ? nothing : YamlValue(pair.substr(equals + 1));
    }
  if (from.is_object())
    for (const auto& [key, value] : from.items()) out[key] = value.is_null() ? nothing : YamlValue(text_of(value));
  return out;
}

// Parses "name:address" and "name=address"; removes the brackets of [::1].
YamlValue hosts_of(const YamlValue& from) {
  YamlValue out = YamlValue::array();
  const auto add = [&out](const std::string& name, std::string address) {
    if (address.size() > 2 && address.front() == '[' && address.back() == ']')
      address = address.substr(1, address.size() - 2);
    out.push_back(name + ":" + address);
  };
  if (from.is_object())
    for (const auto& [name, address] : from.items())
      for (const YamlValue& each : address) add(name, text_of(each));  // one, or a list
  if (from.is_array())
    for (const YamlValue& each : from) {
      const std::string pair = text_of(each);
      const std::size_t at =
          std::min(pair.find('='), pair.find('=') == std::string::npos ? pair.find(':') : pair.size());
      if (at != std::string::npos) add(pair.substr(0, at), pair.substr(at + 1));
    }
  return out;
}

YamlValue texts_of(const YamlValue& from) {
  if (!from.is_array()) return YamlValue::array({text_of(from)});
  YamlValue out = YamlValue::array();
  for (const YamlValue& each : from) out.push_back(text_of(each));
  return out;
}

Result<YamlValue> normal_words(const YamlValue& from) {
  if (!from.is_string()) return from.is_null() ? from : texts_of(from);
  const auto words = split_words(text_of(from));
  if (!words) return words.refusal();
  return YamlValue(*words);
}

YamlValue check_of(const YamlValue& from) {
  return from.is_array() ? texts_of(from) : YamlValue::array({"CMD-SHELL", text_of(from)});
}

Result<YamlValue> duration_of(const YamlValue& from) {
  const auto time = parse_duration(text_of(from));
  if (!time) return time.refusal();
  return YamlValue(go_duration(*time));
}

Result<YamlValue> normal_size(const YamlValue& from) {
  const auto bytes = parse_size(text_of(from));
  if (!bytes) return bytes.refusal();
  return YamlValue(*bytes == 0 ? "" : std::to_string(*bytes));
}

// Networks that are listed without options have the value null.
YamlValue networks_of(const YamlValue& from) {
  if (from.is_object()) return from;
  YamlValue out = YamlValue::object();
  for (const YamlValue& each : from) out[text_of(each)] = nullptr;
  return out;
}

YamlValue conditions_of(const YamlValue& from) {
  if (from.is_object()) return from;
  YamlValue out = YamlValue::object();
  for (const YamlValue& each : from) out[text_of(each)]["condition"] = "service_started";
  return out;
}

YamlValue external_of(const YamlValue& from) {
  return from.is_object() ? YamlValue{{"external", true}, {"name", without_null(from.value("name", YamlValue("")))}}
                          : YamlValue{{"external", from}};
}

bool says_nothing(const Field& field, const YamlValue& value) {
  switch (field.kind) {
    case given_flag:
    case given_number:
    case given_duration:
    case given_object:
      return false;
    case duration:
      return value == "0s";
    case flag:
      return value == false;
    case number:
    case bytes:
      return value == 0;
    case text:
    case size:
      return is_empty_text(value);
    default:
      return value.is_null() || (value.is_structured() && value.empty());
  }
}

}  // namespace

Result<YamlValue> Normaliser::read(std::span<const Field> fields, const YamlValue& from, const std::string& path) {
  YamlValue out = YamlValue::object();
  if (!from.is_object()) return out;
  for (const auto& [name, each] : from.items()) {
    const auto field = std::ranges::find(fields, name, &Field::name);
    if (field == fields.end()) {
      out[name] = each;
      continue;
    }
    auto normal = read_field(*field, each, path + "." + name);
    if (!normal) return normal;
    if (!is_dockers_ || !says_nothing(*field, *normal)) out[name] = *std::move(normal);
  }
  return out;
}

Result<YamlValue> Normaliser::read_field(const Field& field, const YamlValue& from, const std::string& path) {
  const auto named = [&path](Result<YamlValue> made) -> Result<YamlValue> {
    if (!made) return invalid(path + ": " + made.refusal().text);
    return made;
  };
  switch (field.kind) {
    case text:
      return YamlValue(without_null(from));
    case duration:
    case given_duration:
      return named(duration_of(from));
    case words:
      return named(normal_words(from));
    case size:
      return named(normal_size(from));
    case texts:
      return texts_of(from);
    case env_files:
      return from.is_array() ? from : texts_of(from);
    case dependencies:
      return is_dockers_ ? texts_of(from) : conditions_of(from);
    case check:
      return check_of(from);
    case pairs:
      return pairs_of(from, false);
    case environment:
      return pairs_of(from, true);
    case hosts:
      return hosts_of(from);
    case external:
      return external_of(from);
    case networks:
      return is_dockers_ ? networks_of(from) : read_networks(networks_of(from), path);
    case object:
    case given_object:
      return read(field.fields, from.is_string() ? YamlValue{{"context", from}} : from, path);  // build: .
    case objects:
    case files:
    case volumes:
      return read_list(field, from, path);
    case ports:
      return read_ports(from, path);
    default:
      return from;
  }
}

Result<YamlValue> Normaliser::read_list(const Field& field, const YamlValue& from, const std::string& path) {
  YamlValue out = YamlValue::array();
  for (std::size_t i = 0; i < from.size(); ++i) {
    const std::string place = fmt::format("{}.{}", path, i);
    Result<YamlValue> each = from[i];
    if (from[i].is_string())
      each = field.kind == volumes ? parse_short_volume(from[i]) : YamlValue{{"source", from[i]}};
    if (!each) return invalid(place + ": " + each.refusal().text);
    each = read(field.kind == volumes ? long_form_fields(volumes) : field.fields, *each, place);
    if (!each) return each;
    out.push_back(*std::move(each));
  }
  return out;
}

Result<YamlValue> Normaliser::read_networks(YamlValue attachments, const std::string& path) {
  for (YamlValue& each : attachments) {
    auto normal = each.is_null() ? each : read(long_form_fields(networks), each, path);
    if (!normal) return normal;
    each = *std::move(normal);
  }
  return attachments;
}

Result<YamlValue> Normaliser::read_ports(const YamlValue& from, const std::string& path) {
  YamlValue out = YamlValue::array();
  for (const YamlValue& each : from) {
    Result<void> added;
    if (!each.is_object()) {
      added = add_ports(text_of(each), YamlValue::object(), path, out);
    } else if (is_dockers_) {
      out.push_back(each);
    } else {
      const std::string address = each.value("host_ip", ""), published = each.value("published", "");
      added = add_ports(
          fmt::format("{}:{}:{}/{}", address.contains(':') ? "[" + address + "]" : address,
                      published == "0" ? "" : published, text_of(each["target"]), each.value("protocol", "tcp")),
          each, path, out);
    }
    if (!added) return added.refusal();
  }
  return out;
}

// `others`: the long form, for its further keys.
Result<void> Normaliser::add_ports(const std::string& typed, const YamlValue& others, const std::string& path,
                                   YamlValue& out) {
  auto specs = parse_port_spec(typed);
  if (!specs) return invalid(path + ": " + specs.refusal().text);
  const std::string address = specs->front().address;
  const bool has_address = !address.empty() && address != "0.0.0.0" && address != "::";
  if (has_address && is_dockers_)
    warnings_.push_back(fmt::format(
        "{}: the address of {} is ignored: a service's port is open on every address of every node", path, typed));
  // The docker client sorts ports by the text of the target port.
  std::ranges::sort(*specs, {}, [](const PortSpec& spec) { return std::to_string(spec.target); });
  for (const PortConfig& port : published_ports(*specs)) {
    YamlValue& entry = out.emplace_back(others);
    for (const char* key : {"host_ip", "published"}) entry.erase(key);
    entry.emplace("mode", "ingress");
    entry["target"] = port.target_port();
    entry["protocol"] = lower(PortConfig::Protocol_Name(port.protocol()));
    if (port.published_port() != 0) entry["published"] = port.published_port();
    if (has_address && !is_dockers_) entry["host_ip"] = address;
  }
  return {};
}

Result<YamlValue> parse_short_volume(const std::string& text) {
  constexpr std::array<std::string_view, 6> kPropagations{"rprivate", "private", "rshared",
                                                          "shared",   "rslave",  "slave"};
  if (text.empty()) return invalid("invalid empty volume spec");
  if (text.size() < 3) return YamlValue{{"type", "volume"}, {"target", text}};
  std::vector<std::string> parts{""};
  for (const char c : text) {
    // A single letter before a colon is a Windows drive.
    const bool drive = parts.back().size() == 1 && std::isalpha(static_cast<unsigned char>(parts.back().front())) != 0;
    if (c == ':' && !drive)
      parts.emplace_back();
    else
      parts.back() += c;
  }
  if (std::ranges::any_of(parts, &std::string::empty))
    return invalid("invalid spec: " + text + ": empty section between colons");
  if (parts.size() > 3) return invalid("invalid spec: " + text + ": too many colons");
  if (parts.size() == 1) return YamlValue{{"type", "volume"}, {"target", text}};
  const std::string& source = parts[0];
  const bool path = std::string_view{"./~"}.find(source.front()) != std::string_view::npos ||
                    source.starts_with("\\\\") || (source.size() > 1 && source[1] == ':');
  YamlValue out{{"type", path ? "bind" : "volume"}, {"source", source}, {"target", parts[1]}};
  std::string options = parts.size() == 3 ? parts[2] + "," : "";
  for (std::size_t end = 0; (end = options.find(',')) != std::string::npos; options.erase(0, end + 1)) {
    const std::string option = options.substr(0, end);
    if (option == "ro" || option == "rw") out["read_only"] = option == "ro";
    if (option == "nocopy") out["volume"] = {{"nocopy", true}};
    if (std::ranges::find(kPropagations, option) != kPropagations.end()) out["bind"] = {{"propagation", option}};
  }
  return out;
}

}  // namespace skein::cli
