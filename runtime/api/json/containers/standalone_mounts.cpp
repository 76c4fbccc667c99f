#include "runtime/api/json/containers/standalone_mounts.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>
#include <sstream>
#include <string_view>

#include "events/base/sizes.h"
#include "events/domain/spec/container_spec.h"
#include "runtime/api/json/container_spec_json.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/oci/mounts.h"

namespace skein {
namespace {

constexpr std::array<std::string_view, 26> kTmpfsWords{
    "defaults",      "ro",      "rw",       "suid",       "nosuid",   "dev",        "nodev",
    "exec",          "noexec",  "sync",     "async",      "dirsync",  "mand",       "nomand",
    "atime",         "noatime", "diratime", "nodiratime", "relatime", "norelatime", "strictatime",
    "nostrictatime", "private", "rprivate", "shared",     "slave"};
constexpr std::array<std::string_view, 7> kTmpfsSettings{"size",      "mode",      "uid", "gid",
                                                         "nr_inodes", "nr_blocks", "mpol"};

template <class List>
bool lists(const List& list, std::string_view word) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

class MountReading {
 public:
  MountReading(const JsonReader& config, const JsonReader& host, ContainerSpec& into)
      : config_{config}, host_{host}, into_{into} {}

  void run() {
    const std::string driver = host_.text("VolumeDriver");
    for (const std::string& bind : host_.texts("Binds")) {
      Mount mount = bound(bind);
      check(mount, "invalid volume specification: '" + bind + "': ");
      add(std::move(mount), driver);
    }
    for (const JsonReader& each : host_.objects("Mounts")) {
      if (asks_for_nothing(each.document())) continue;
      Mount mount = mount_from_json(each, WritableBelow::allowed);
      check(mount, {});
      add(std::move(mount), {});
    }
    Labels tmpfs;
    host_.labels("Tmpfs", &tmpfs);
    for (const Label& each : tmpfs) {
      Mount mount = mount_at(Mount::TMPFS, each.key());
      read_tmpfs(each.value(), mount);
      check(mount, {});
      add(std::move(mount), {});
    }
    for (const std::string& target : config_.keys("Volumes"))
      if (!has_mount(into_, target)) add(mount_at(Mount::VOLUME, target), driver);
    read_shared_memory();
  }

 private:
  void add(Mount mount, const std::string& volume_driver) {
    if (has_mount(into_, mount.target())) host_.complain("Duplicate mount point: " + mount_target(mount.target()));
    if (mount.type() == Mount::VOLUME && !volume_driver.empty()) mount.set_volume_driver(volume_driver);
    *into_.add_mounts() = std::move(mount);
  }
  // By what is asked for: some clients send empty options of other types, too.
  void check(Mount mount, const std::string& where) const {
    if (mount.type() == Mount::CLUSTER)
      return host_.complain(where + "mounts of type cluster are not supported for containers, only for services");
    mount.set_has_bind_options(!mount.propagation().empty() || mount.non_recursive());
    mount.set_has_volume_options(mount.no_copy() || !mount.volume_labels().empty() || !mount.volume_driver().empty() ||
                                 !mount.volume_subpath().empty());
    mount.set_has_tmpfs_options(mount.tmpfs_size_bytes() != 0 || mount.tmpfs_mode() != 0);
    if (auto valid = service::validate_mount(mount); !valid) host_.complain(where + valid.refusal().text);
  }
  static Mount mount_at(Mount::Type type, const std::string& target) {
    Mount mount;
    mount.set_type(type);
    mount.set_target(target);
    return mount;
  }
  void read_shared_memory() {
    const std::int64_t size = host_.integer("ShmSize");
    if (size < 0) host_.complain("SHM size can not be less than 0");
    if (size <= 0 || has_mount(into_, "/dev/shm")) return;
    Mount memory = mount_at(Mount::TMPFS, "/dev/shm");
    memory.set_tmpfs_size_bytes(size);
    add(std::move(memory), {});
  }

  // "size=64m,mode=1777,exec": checked here, and passed to the kernel unchanged by run_options.h.
  void read_tmpfs(const std::string& options, Mount& mount) {
    std::istringstream words{options};
    for (std::string word; std::getline(words, word, ',');) {
      const std::size_t equals = std::min(word.find('='), word.size());
      const std::string value = word.substr(std::min(equals + 1, word.size()));
      const bool known = lists(kTmpfsWords, word) || (!value.empty() && lists(kTmpfsSettings, word.substr(0, equals)));
      if (!known) host_.complain("Invalid tmpfs option \"" + word + "\"");
      if (word == "ro") mount.set_read_only(true);
      if (const auto size = parse_size(value); word.starts_with("size=") && size) mount.set_tmpfs_size_bytes(*size);
      if (word.starts_with("mode="))
        mount.set_tmpfs_mode(static_cast<std::uint32_t>(std::strtoul(value.c_str(), nullptr, 8)));
    }
  }

  // "/here:/there:ro", "data:/there"
  Mount bound(const std::string& text) {
    Mount mount;
    const auto colon = text.find(':');
    const auto end = std::min(text.find(':', colon + 1), text.size());
    if (colon == std::string::npos || end == colon + 1 || text[colon + 1] != '/')
      host_.complain("invalid volume specification: '" + text + "'");
    mount.set_source(text.substr(0, colon));
    mount.set_target(text.substr(std::min(colon, text.size() - 1) + 1, end - colon - 1));
    mount.set_type(text.starts_with('/') ? Mount::BIND : Mount::VOLUME);
    mount.set_create_mountpoint(true);
    read_mode(text.substr(std::min(end + 1, text.size())), mount);
    return mount;
  }
  void read_mode(const std::string& mode, Mount& mount) {
    static const std::set<std::string> propagations{"private", "rprivate", "shared", "rshared", "slave", "rslave"};
    static const std::set<std::string> meaningless{"rw", "z", "Z", "cached", "delegated", "consistent"};
    std::istringstream words{mode};
    for (std::string word; std::getline(words, word, ',');) {
      if (word == "ro")
        mount.set_read_only(true);
      else if (word == "nocopy")
        mount.set_no_copy(true);
      else if (propagations.contains(word))
        mount.set_propagation(word);
      else if (!meaningless.contains(word))
        host_.complain("invalid mode: " + mode);
    }
  }

  const JsonReader &config_, &host_;
  ContainerSpec& into_;
};

}  // namespace

bool has_mount(const ContainerSpec& spec, const std::string& target) {
  const auto& mounts = spec.mounts();
  return std::any_of(mounts.begin(), mounts.end(),
                     [&](const Mount& each) { return mount_target(each.target()) == mount_target(target); });
}

void read_standalone_mounts(const JsonReader& config, const JsonReader& host, ContainerSpec& into) {
  MountReading{config, host, into}.run();
}

}  // namespace skein
