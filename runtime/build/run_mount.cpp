#include "runtime/build/run_mount.h"

#include <charconv>
#include <map>
#include <string_view>

#include "events/base/ascii.h"
#include "events/base/sizes.h"
#include "runtime/build/file_listing.h"
#include "runtime/build/ignore_rules.h"

namespace skein::build {
namespace {

struct MountKind {
  RunMount::Type type;
  std::string_view keys;  // between blanks
  bool read_only;
  mode_t mode;
};

Result<MountKind> mount_kind(const std::string& type) {
  using Type = RunMount::Type;
  if (type == "bind") return MountKind{Type::bind, " id from source target ro rw ", true, 0};
  if (type == "tmpfs") return MountKind{Type::tmpfs, " id target size ro rw ", false, 0};
  if (type == "cache") return MountKind{Type::cache, " id from source target ro rw sharing mode uid gid ", false, 0755};
  if (type == "secret") return MountKind{Type::secret, " id source target ro env required mode uid gid ", true, 0400};
  if (type == "ssh") return MountKind{Type::ssh, " id target required mode uid gid ", true, 0600};
  return invalid("unsupported mount type \"" + type + "\"");
}

bool read_switch(const std::string& value, bool& into) {
  const std::string word = lower_case(value);
  into = word == "true" || word == "t" || word == "1";
  return into || word == "false" || word == "f" || word == "0";
}

bool read_unsigned(const std::string& value, int base, unsigned& into) {
  const auto read = std::from_chars(value.data(), value.data() + value.size(), into, base);
  return read.ec == std::errc{} && read.ptr == value.data() + value.size();
}

bool set_mount_field(const std::string& key, const std::string& value, RunMount& mount) {
  if (key == "ro") return read_switch(value, mount.read_only);
  if (key == "required") return read_switch(value, mount.required);
  if (key == "uid") return read_unsigned(value, 10, mount.uid);
  if (key == "gid") return read_unsigned(value, 10, mount.gid);
  if (key == "mode") return read_unsigned(value, 8, mount.mode) && mount.mode <= 07777;
  if (key == "rw") {
    const bool is_valid = read_switch(value, mount.read_only);
    mount.read_only = !mount.read_only;
    return is_valid;
  }
  if (key == "size") {
    const auto size = parse_size(value);
    if (size) mount.size_bytes = *size;
    return static_cast<bool>(size);
  }
  if (key == "sharing") {
    mount.exclusive = lower_case(value) == "locked" || lower_case(value) == "private";
    return mount.exclusive || lower_case(value) == "shared";
  }
  const std::map<std::string_view, std::string*> texts{{"from", &mount.from},
                                                       {"source", &mount.source},
                                                       {"target", &mount.target},
                                                       {"id", &mount.id},
                                                       {"env", &mount.env}};
  *texts.at(key) = value;
  return key != "env" || value.find('=') == std::string::npos;
}

Result<RunMount> with_defaults(RunMount mount) {
  if (mount.type == RunMount::Type::ssh) {
    if (mount.required) return invalid("--mount=type=ssh is not supported: pass a key with --mount=type=secret");
    return mount;
  }
  if (mount.type != RunMount::Type::secret) {
    if (mount.target.empty()) return invalid("--mount needs a target");
    if (mount.type == RunMount::Type::cache && mount.from.empty() && clean_path(mount.source) != "/")
      return invalid("the key 'source' of a cache mount is supported only with 'from'");
    if (mount.type == RunMount::Type::cache && mount.id.empty())  // whatever the working directory is
      mount.id = (mount.target.starts_with('/') ? "" : ".") + clean_path(mount.target);
    return mount;
  }
  if (!mount.source.empty() && !mount.id.empty()) return invalid("both source and id can't be set");
  if (mount.id.empty()) mount.id = mount.source.empty() ? last_name_of(mount.target) : mount.source;
  if (mount.id.empty()) return invalid("invalid secret mount. one of id, target required");
  if (mount.target.empty() && mount.env.empty()) mount.target = "/run/secrets/" + last_name_of(mount.id);
  return mount;
}

Result<void> add_mount_field(const std::string& field, MountFields& into) {
  static const std::map<std::string, std::string> kOtherNames{
      {"src", "source"}, {"dst", "target"}, {"destination", "target"}, {"readonly", "ro"}, {"readwrite", "rw"}};
  const std::size_t equals = field.find('=');
  std::string key = lower_case(field.substr(0, equals));
  if (const auto other = kOtherNames.find(key); other != kOtherNames.end()) key = other->second;
  if (equals == std::string::npos && key != "ro" && key != "rw" && key != "required")
    return invalid("invalid field '" + field + "' must be a key=value pair");
  into.emplace_back(key, equals == std::string::npos ? "true" : field.substr(equals + 1));
  return {};
}

}  // namespace

Result<MountFields> mount_fields(const std::string& text) {
  MountFields fields;
  std::string field;
  bool is_quoted = false;
  for (const char c : text + ",") {
    if (c == '"') {
      is_quoted = !is_quoted;
    } else if (c != ',' || is_quoted) {
      field += c;
    } else if (auto added = add_mount_field(std::exchange(field, {}), fields); !added) {
      return added.refusal();
    }
  }
  if (is_quoted) return invalid("a double quote is missing in --mount");
  return fields;
}

Result<RunMount> read_mount(const MountFields& fields) {
  std::string type = "bind";
  for (const auto& [key, value] : fields)
    if (key == "type") type = lower_case(value);
  const auto kind = mount_kind(type);
  if (!kind) return kind.refusal();
  RunMount mount;
  mount.type = kind->type;
  mount.read_only = kind->read_only;
  mount.mode = kind->mode;
  for (const auto& [key, value] : fields) {
    if (key == "type") continue;
    if (key.find(' ') != std::string::npos || kind->keys.find(" " + key + " ") == std::string_view::npos)
      return invalid("unexpected key '" + key + "' for mount type '" + type + "'");
    if (!set_mount_field(key, value, mount)) return invalid("invalid value for " + key + ": " + value);
  }
  return with_defaults(std::move(mount));
}

}  // namespace skein::build
