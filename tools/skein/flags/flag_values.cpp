#include "tools/skein/flags/flag_values.h"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>
#include <string_view>
#include <utility>

#include "events/base/text.h"
#include "events/base/text_file.h"
#include "events/domain/ip_prefix.h"
#include "tools/skein/flags/csv_fields.h"
#include "tools/skein/flags/port_spec.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

Result<std::uint32_t> parse_port(std::string_view text) {
  const auto port = parse_number<std::uint16_t>(text);
  if (!port) return invalid(fmt::format("invalid port '{}'", text));
  return std::uint32_t{*port};
}

Result<std::vector<PortConfig>> parse_short_ports(const std::string& text) {
  const auto specs = parse_port_spec(text);
  if (!specs) return specs.refusal();
  for (const PortSpec& spec : *specs) {
    if (!spec.address.empty()) return invalid("hostip is not supported");
    if (spec.target == 0) return invalid("invalid containerPort: 0");
  }
  return published_ports(*specs);
}

// A number as Go reads one: 0400, 0o400, 0x100 and 256 are the same.
Result<std::uint32_t> parse_mode(const std::string& text) {
  std::string digits = lower(text);
  std::erase(digits, '_');
  const int marked = digits.starts_with("0x") ? 16 : digits.starts_with("0o") ? 8 : digits.starts_with("0b") ? 2 : 0;
  const int base = marked != 0 ? marked : digits.starts_with('0') ? 8 : 10;
  const auto mode = parse_number<std::uint32_t>(digits.substr(marked != 0 ? 2 : 0), base);
  if (!mode || *mode > 07777) return invalid("invalid mode specified: " + text);
  return *mode;
}

Result<void> put_port_field(PortConfig& port, const CsvField& field) {
  if (field.key == "protocol") {
    const auto protocol = parse_protocol(field.value);
    if (!protocol) return protocol.refusal();
    port.set_protocol(*protocol);
  } else if (field.key == "mode") {
    if (field.value != "ingress" && field.value != "host")
      return invalid("invalid publish mode value (" + field.value + "): must be either 'ingress' or 'host'");
    port.set_publish_mode(field.value == "host" ? PortConfig::HOST : PortConfig::INGRESS);
  } else if (field.key == "target" || field.key == "published") {
    const auto number = parse_port(field.value);
    if (!number) return invalid("invalid " + field.key + " port (" + field.value + "): value must be an integer");
    field.key == "target" ? port.set_target_port(*number) : port.set_published_port(*number);
  } else {
    return invalid("invalid field key " + field.key);
  }
  return {};
}

Result<Mount::Type> parse_mount_type(const std::string& text) {
  const std::string word = lower(text);
  if (word == "bind") return Mount::BIND;
  if (word == "volume") return Mount::VOLUME;
  if (word == "tmpfs") return Mount::TMPFS;
  // No misuse of the flag: docker leaves the type to the daemon, which refuses it.
  return Refusal{Errc::failed_precondition, "invalid MountType: \"" + text + "\""};
}

void put_label(const std::string& text, google::protobuf::RepeatedPtrField<Label>& into) {
  const std::size_t equals = text.find('=');
  Label& label = *into.Add();
  label.set_key(text.substr(0, equals));
  label.set_value(equals == std::string::npos ? "" : text.substr(equals + 1));
}

Result<bool> flag_of(const CsvField& field) {
  if (!field.has_value) return true;
  auto value = parse_bool(field.value);
  if (!value) return invalid("invalid value for " + field.key + ": " + field.value);
  return value;
}

Result<bool> put_bind_option(Mount& mount, const CsvField& field) {
  if (field.key == "bind-propagation") {
    mount.set_propagation(lower(field.value));
  } else if (field.key == "bind-nonrecursive") {
    const auto flag = flag_of(field);
    if (!flag) return flag.refusal();
    mount.set_non_recursive(*flag);
  } else if (field.key == "bind-recursive") {
    if (field.value != "enabled" && field.value != "disabled")
      return invalid("invalid value for bind-recursive: " + field.value + " (must be \"enabled\" or \"disabled\")");
    mount.set_non_recursive(field.value == "disabled");
  } else {
    return false;
  }
  mount.set_has_bind_options(true);
  return true;
}

// Options of binds, volumes and tmpfs; false: not one of them.
Result<bool> put_block_option(Mount& mount, const CsvField& field) {
  const auto bind = put_bind_option(mount, field);
  if (!bind || *bind) return bind;
  if (field.key == "volume-nocopy") {
    const auto flag = flag_of(field);
    if (!flag) return flag.refusal();
    mount.set_no_copy(*flag);
  } else if (field.key == "volume-label") {
    put_label(field.value, *mount.mutable_volume_labels());
  } else if (field.key == "volume-driver") {
    mount.set_volume_driver(field.value);
  } else if (field.key == "volume-opt") {
    put_label(field.value, *mount.mutable_volume_options());
  } else if (field.key == "volume-subpath") {
    mount.set_volume_subpath(field.value);
  } else if (field.key == "tmpfs-size") {
    const auto size = parse_size(field.value);
    if (!size) return invalid("invalid value for tmpfs-size: " + field.value);
    mount.set_tmpfs_size_bytes(*size);
  } else if (field.key == "tmpfs-mode") {
    const auto mode = parse_number<std::uint32_t>(field.value, 8);
    if (!mode) return invalid("invalid value for tmpfs-mode: " + field.value);
    mount.set_tmpfs_mode(*mode);
  } else {
    return false;
  }
  mount.set_has_volume_options(mount.has_volume_options() || field.key.starts_with("volume-"));
  mount.set_has_tmpfs_options(mount.has_tmpfs_options() || field.key.starts_with("tmpfs-"));
  return true;
}

Result<void> put_mount_field(Mount& mount, const CsvField& field) {
  const auto block = put_block_option(mount, field);
  if (!block) return block.refusal();
  if (*block) return {};
  if (field.key == "type") {
    const auto type = parse_mount_type(field.value);
    if (!type) return type.refusal();
    mount.set_type(*type);
  } else if (field.key == "source" || field.key == "src") {
    mount.set_source(field.value.starts_with('.') ? std::filesystem::absolute(field.value).lexically_normal().string()
                                                  : field.value);
  } else if (field.key == "target" || field.key == "dst" || field.key == "destination") {
    mount.set_target(field.value);
  } else if (field.key == "readonly" || field.key == "ro") {
    const auto flag = flag_of(field);
    if (!flag) return flag.refusal();
    mount.set_read_only(*flag);
  } else if (field.key == "consistency") {
    mount.set_consistency(field.value);
  } else if (!field.has_value) {
    return invalid("invalid field '" + field.key + "' must be a key=value pair");
  } else {
    return invalid(fmt::format("unexpected key '{}' in '{}'", field.key, field.key + "=" + field.value));
  }
  return {};
}

Result<void> put_file_field(FileReference& file, const CsvField& field) {
  if (field.key == "source" || field.key == "src") {
    file.set_name(field.value);
  } else if (field.key == "target") {
    file.set_file_name(field.value);
  } else if (field.key == "uid") {
    file.set_uid(field.value);
  } else if (field.key == "gid") {
    file.set_gid(field.value);
  } else if (field.key == "mode") {
    const auto mode = parse_mode(field.value);
    if (!mode) return mode.refusal();
    file.set_mode(*mode);
  } else {
    return invalid("invalid field in secret request: " + field.key);
  }
  return {};
}

}  // namespace

Result<NodeSpec::Availability> parse_availability(const std::string& text) {
  const std::string word = lower(text);
  if (word.empty() || word == "active") return NodeSpec::ACTIVE;
  if (word == "pause") return NodeSpec::PAUSE;
  if (word == "drain") return NodeSpec::DRAIN;
  return Refusal{Errc::invalid, "invalid Availability: \"" + text + "\""};
}

Result<std::vector<std::string>> read_env_file(const std::string& path) {
  const auto bytes = read_bytes(path);
  if (!bytes) return bytes.refusal();
  const auto refuse = [&path](const std::string& why) { return invalid("invalid env file (" + path + "): " + why); };
  const auto text = decoded_text(*bytes);
  if (!text) return refuse(text.refusal().text);
  std::vector<std::string> lines;
  std::istringstream in{*text};
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with('\r')) line.pop_back();
    line.erase(0, line.size() - without_blanks_before(line).size());
    if (line.empty() || line.front() == '#') continue;
    const std::string name = line.substr(0, line.find('='));
    if (name.empty()) return refuse("no variable name on line '" + line + "'");
    if (name.find_first_of(" \t") != std::string::npos) return refuse("variable '" + name + "' contains whitespaces");
    lines.push_back(std::move(line));
  }
  return lines;
}

std::vector<std::string> with_values(std::vector<std::string> variables, const Environment& environment) {
  std::vector<std::string> out;
  for (std::string& each : variables) {
    if (each.find('=') != std::string::npos)
      out.push_back(std::move(each));
    else if (const auto value = environment(each))
      out.push_back(each + "=" + *value);
  }
  return out;
}

Result<std::vector<PortConfig>> parse_ports(const std::string& text) {
  if (text.find('=') == std::string::npos) return parse_short_ports(text);
  const auto fields = parse_csv_fields(text);
  if (!fields) return fields.refusal();
  PortConfig port;
  for (const CsvField& field : *fields)
    if (auto put = put_port_field(port, field); !put) return put.refusal();
  if (port.target_port() == 0) return invalid("missing mandatory field \"target\"");
  return std::vector<PortConfig>{port};
}

Result<Mount> parse_mount(const std::string& text) {
  const auto fields = parse_csv_fields(text);
  if (!fields) return fields.refusal();
  Mount mount;
  mount.set_type(Mount::VOLUME);
  for (const CsvField& field : *fields)
    if (auto put = put_mount_field(mount, field); !put) return put.refusal();
  if (mount.target().empty()) return invalid("target is required");
  if (mount.has_bind_options() && mount.type() != Mount::BIND)
    return invalid("cannot mix 'bind-*' options with mount type '" + lower(Mount::Type_Name(mount.type())) + "'");
  if (mount.has_volume_options() && mount.type() != Mount::VOLUME)
    return invalid("cannot mix 'volume-*' options with mount type '" + lower(Mount::Type_Name(mount.type())) + "'");
  if (mount.has_tmpfs_options() && mount.type() != Mount::TMPFS)
    return invalid("cannot mix 'tmpfs-*' options with mount type '" + lower(Mount::Type_Name(mount.type())) + "'");
  return mount;
}

Result<FileReference> parse_file_reference(const std::string& text, bool secret) {
  FileReference file;
  file.set_uid("0");
  file.set_gid("0");
  file.set_mode(0444);
  const auto fields = parse_csv_fields(text);
  if (!fields) return fields.refusal();
  if (fields->size() == 1 && !fields->front().has_value)
    file.set_name(text);
  else
    for (const CsvField& field : *fields)
      if (auto put = put_file_field(file, field); !put) return put.refusal();
  if (file.name().empty()) return invalid("source is required");
  // A secret's file is named relative to /run/secrets, a config's to the root.
  if (file.file_name().empty()) file.set_file_name(secret ? file.name() : "/" + file.name());
  return file;
}

Result<ExtraHost> parse_extra_host(const std::string& text) {
  const std::size_t at = text.find('=') != std::string::npos ? text.find('=') : text.find(':');
  if (at == std::string::npos || at == 0 || at + 1 == text.size())
    return invalid("bad format for add-host: " + in_quotes(text));
  ExtraHost host{text.substr(0, at), text.substr(at + 1)};
  if (host.address.starts_with('[') && host.address.ends_with(']'))
    host.address = host.address.substr(1, host.address.size() - 2);
  if (host.address != "host-gateway" && !IpPrefix::parse_address(host.address))
    return invalid("invalid IP address in add-host: " + in_quotes(host.address));
  return host;
}

Result<Ulimit> parse_ulimit(const std::string& text) {
  const std::size_t equals = text.find('=');
  const Refusal bad = invalid("invalid ulimit argument: " + text);
  if (equals == std::string::npos || equals == 0) return bad;
  const std::string value = text.substr(equals + 1);
  const std::size_t colon = value.find(':');
  const auto soft = parse_number<std::int64_t>(value.substr(0, colon));
  const auto hard = colon == std::string::npos ? soft : parse_number<std::int64_t>(value.substr(colon + 1));
  if (!soft || !hard) return bad;
  if (*hard != -1 && (*soft == -1 || *soft > *hard))
    return invalid(fmt::format("ulimit soft limit must be less than or equal to hard limit: {} > {}", *soft, *hard));
  Ulimit out;
  out.set_name(text.substr(0, equals));
  out.set_soft(*soft);
  out.set_hard(*hard);
  return out;
}

}  // namespace skein::cli
