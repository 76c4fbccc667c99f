#include "runtime/containers/oci/mounts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>

#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/spec/ways_out.h"
#include "runtime/containers/drivers/built_in_driver.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/oci/etc_files.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/oci/user.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/random_hex.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/containers/standalone_sharing.h"

namespace skein {
namespace {

namespace fs = std::filesystem;
using Options = std::vector<std::string>;

constexpr const char* kParts = "/parts";  // below a container's directory: parts of volumes, others' shared memory
constexpr const char* kSharedMemory = "/dev/shm";

std::vector<OciMount> standard_mounts(std::int64_t shm_bytes) {
  return {
      {"/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}},
      {"/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}},
      {"/dev/pts", "devpts", "devpts", {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}},
      {kSharedMemory, "tmpfs", "shm", {"nosuid", "noexec", "nodev", "mode=1777", "size=" + std::to_string(shm_bytes)}},
      {"/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}},
      {"/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", "ro"}},
      {"/sys/fs/cgroup", "cgroup", "cgroup", {"ro", "nosuid", "noexec", "nodev", "relatime"}},
  };
}

void put(std::vector<OciMount>& mounts, OciMount mount) {
  std::erase_if(mounts, [&](const auto& each) { return each.destination == mount.destination; });
  mounts.push_back(std::move(mount));
}

Refusal bad_mount(const std::string& type, const std::string& why) {
  return {Errc::invalid, "invalid mount config for type \"" + type + "\": " + why};
}

// As moby since 25.0 down to what is mounted below; Linux 5.12 is the first that can. Nothing is mounted below a file,
// and crun would open it as a directory.
void add_read_only(const Mount& mount, bool writable_below, Options& options) {
  static const bool goes_down = ::syscall(SYS_mount_setattr, -1, "", 0, nullptr, 0) != 0 && errno != ENOSYS;
  const bool is_file = mount.type() == Mount::BIND && !fs::is_directory(mount.source());
  const bool recursive = goes_down && !is_file && !writable_below;
  if (mount.read_only()) options.emplace_back(recursive ? "rro" : "ro");
}

// crun mounts each bind again with exactly its options, which would lift the restrictions of the source.
void add_restrictions_of(const std::string& source, Options& options) {
  struct statvfs info = {};
  if (::statvfs(source.c_str(), &info) != 0) return;  // crun reports that
  for (const auto& [flag, option] :
       {std::pair{ST_RDONLY, "ro"}, {ST_NOSUID, "nosuid"}, {ST_NODEV, "nodev"}, {ST_NOEXEC, "noexec"}})
    if ((info.f_flag & flag) != 0) options.emplace_back(option);
}

// Without the r where only one mount is bound: to crun, "rprivate" makes a "bind" recursive.
std::string propagation_of(const Mount& mount) {
  const std::string typed = mount.propagation().empty() ? "rprivate" : mount.propagation();
  return mount.non_recursive() && typed.starts_with('r') ? typed.substr(1) : typed;
}

Result<void> check_propagation(const Mount& mount) {
  const bool shared = mount.propagation().ends_with("shared");
  if (!shared && !mount.propagation().ends_with("slave")) return {};
  const HostMount host = mount_below(mount.source());
  if (host.shared || (host.slave && !shared)) return {};
  return Refusal{Errc::failed_precondition, "path " + mount.source() + " is mounted on " + host.point +
                                                " but it is not a shared " + (shared ? "mount" : "or slave mount")};
}

bool is_in(const std::string& path, const std::string& folder) {
  return folder == "/" || path == folder || path.starts_with(folder + "/");
}

// A private copy of the daemon's folder would keep the files of other containers mounted after their removal.
void follow_host(const std::string& data_root, Mount& mount) {
  if (!mount.propagation().empty() || mount.non_recursive()) return;
  const std::string source = mount_target(mount.source());
  if (!is_in(data_root, source) && !is_in(source, data_root)) return;
  if (const HostMount host = mount_below(source); host.shared || host.slave) mount.set_propagation("rslave");
}

Result<OciMount> bind_mount(const Mount& mount, bool writable_below) {
  if (!fs::path{mount.source()}.is_absolute()) {
    return bad_mount("bind", "invalid mount path: '" + mount.source() + "' mount path must be absolute");
  }
  std::error_code error;
  if (!fs::exists(mount.source(), error)) {
    if (!mount.create_mountpoint()) return bad_mount("bind", "bind source path does not exist: " + mount.source());
    fs::create_directories(mount.source(), error);
    if (error) return bad_mount("bind", "cannot create " + mount.source() + ": " + error.message());
  }
  if (auto possible = check_propagation(mount); !possible) return possible.refusal();
  Options options{mount.non_recursive() ? "bind" : "rbind", propagation_of(mount)};
  add_read_only(mount, writable_below, options);
  add_restrictions_of(mount.source(), options);
  return OciMount{mount.target(), "bind", mount.source(), options};
}

OciMount tmpfs_mount(const Mount& mount) {
  Options options{"noexec", "nosuid", "nodev", "rprivate"};
  if (mount.tmpfs_size_bytes() > 0) options.push_back("size=" + std::to_string(mount.tmpfs_size_bytes()));
  if (mount.tmpfs_mode() != 0) {
    options.push_back(fmt::format("mode={:o}", mount.tmpfs_mode()));
  }
  if (mount.read_only()) options.emplace_back("ro");
  return {mount.target(), "tmpfs", "tmpfs", options};
}

Refusal no_part(const std::string& subpath) {
  return bad_mount("volume", "cannot access path " + subpath + ": no such file or directory");
}

class Planner {
 public:
  Planner(const MountInput& input, Volumes& volumes)
      : input_{input}, volumes_{volumes}, templates_{*input.request.task, input.node} {}

  Result<MountPlan> run() {
    plan_.oci = standard_mounts(input_.defaults.shm_bytes);
    for (const auto& typed : input_.request.task->spec().container().mounts()) {
      if (auto added = add_spec_mount(typed); !added) return added.refusal();
    }
    const bool is_build_step = run_options(input_.request).value("WithoutImageVolumes", false);
    for (const auto& target : input_.image.volumes) {
      if (is_build_step) break;
      if (auto added = add_image_volume(target); !added) return added.refusal();
    }
    if (is_taken("/dev")) drop_standard_devices();
    if (auto added = add_shared_memory(); !added) return added.refusal();
    if (auto added = add_etc_files(); !added) return added.refusal();
    if (auto added = add_task_files(); !added) return added.refusal();
    const auto depth = [](const OciMount& m) { return std::count(m.destination.begin(), m.destination.end(), '/'); };
    std::stable_sort(plan_.oci.begin(), plan_.oci.end(),
                     [&](const auto& a, const auto& b) { return depth(a) < depth(b); });
    return std::move(plan_);
  }

 private:
  Result<Mount> expanded(Mount mount) {
    for (std::string* text : templates_of(mount)) {
      auto value = templates_.expand(*text);
      if (!value) return value.refusal();
      *text = std::move(*value);
    }
    mount.set_target(mount_target(mount.target()));
    return mount;
  }

  // Releases before 0.3 expand .Node.ID to nothing, so a volume of theirs has the data under that name.
  void keep_volume_without_node_id(const Mount& typed, Mount& mount) const {
    if (mount.type() != Mount::VOLUME || typed.source() == mount.source() || volumes_.find(mount.source())) return;
    NodeFacts without_id = input_.node;
    without_id.id.clear();
    const Result<std::string> earlier = TaskTemplates{*input_.request.task, without_id}.expand(typed.source());
    if (earlier && volumes_.find(*earlier)) mount.set_source(*earlier);
  }

  Result<void> add_spec_mount(const Mount& typed) {
    auto mount = expanded(typed);
    if (!mount) return mount.refusal();
    keep_volume_without_node_id(typed, *mount);
    switch (mount->type()) {
      case Mount::BIND: {
        follow_host(fs::path{input_.dir}.parent_path().parent_path(), *mount);
        auto bind = bind_mount(*mount, is_writable_below(run_options(input_.request), mount->target()));
        if (!bind) return bind.refusal();
        put(plan_.oci, std::move(*bind));
        break;
      }
      case Mount::CLUSTER:
        mount->set_type(Mount::VOLUME);
        mount->set_volume_driver(kBuiltInVolumeDriver);
        [[fallthrough]];
      case Mount::VOLUME:
        return add_volume(std::move(*mount), &typed);
      case Mount::TMPFS:
        put(plan_.oci, tmpfs_mount(*mount));
        break;
      default:
        return Refusal{Errc::invalid,
                       "mount type unknown or not supported on this node: " + Mount::Type_Name(mount->type())};
    }
    plan_.shown.push_back(std::move(*mount));
    return {};
  }

  // A task comes with the homes of its volumes, because the places that the node knows may be older than the task.
  Result<void> check_home(const Mount& mount, const std::string& in_log) const {
    if (input_.request.standalone) return volumes_.check_place(mount);
    const AssignedTask& task = *input_.request.task;
    const auto home = std::ranges::find(task.volume_homes(), in_log, &AssignedVolumeHome::volume);
    if (home == task.volume_homes().end() || is_other_driver(mount.volume_driver())) return {};
    return volumes_.check_home({mount.source(), task.node_id(), home->index(), home->elsewhere()});
  }

  std::string name_in_log(const Mount& mount, const Mount* typed) const {
    if (input_.request.standalone || typed == nullptr || !service::is_plain_local_volume(*typed)) return mount.source();
    return service::volume_name(typed->source(), input_.request.task->service_name(), input_.request.task->slot());
  }

  // check_home() has passed, so this task expects no earlier data. Its service may become the owner of the placeholder,
  // which must then be an ordinary volume. Global services (slot 0) and disposable volumes have no owner.
  void accept_new_volume(const Volume& volume) {
    const AssignedTask& task = *input_.request.task;
    if (input_.request.standalone || task.slot() == 0 || !volumes_.is_lost(volume.name)) return;
    ServiceSpec labelled;
    *labelled.mutable_labels() = task.service_labels();
    if (!service::has_disposable_volumes(labelled)) (void)volumes_.create(volume);
  }

  Result<void> add_volume(Mount mount, const Mount* typed = nullptr) {
    const auto earlier = std::ranges::find(input_.earlier, mount.target(), &Mount::target);
    if (earlier != input_.earlier.end() && earlier->type() == Mount::VOLUME) {
      mount = *earlier;
      if (is_other_driver(mount.volume_driver())) return start_driver_volume(std::move(mount));
      if (auto there = input_.request.standalone ? volumes_.check_present(mount.source()) : Result<void>{}; !there)
        return there;
    }
    if (!input_.request.standalone && mount.volume_driver().empty()) {  // the cluster's comes before a local one
      const Result<bool> is_built_in = volumes_.is_built_in(mount.source());
      if (!is_built_in) return is_built_in.refusal();
      if (*is_built_in) mount.set_volume_driver(kBuiltInVolumeDriver);
    }
    const std::string in_log = name_in_log(mount, typed);
    const bool is_of_drill = input_.request.task->is_isolated() && !is_other_driver(mount.volume_driver());
    if (is_of_drill) mount.set_volume_driver(kLocalVolumeDriver);  // no plugin is asked for the name
    if (is_of_drill && !mount.source().empty() && earlier == input_.earlier.end())
      mount.mutable_source()->append(service::kDrillSuffix);
    if (auto fine = check_home(mount, in_log); !fine) return fine;
    const bool anonymous = mount.source().empty();
    if (anonymous) mount.set_source(random_hex(64));
    volumes_.use(mount.source(), input_.container_id);
    const auto volume = volumes_.ensure(mount, anonymous);
    if (anonymous && input_.anonymous_volumes != nullptr && volumes_.find(mount.source()))
      input_.anonymous_volumes->push_back(mount.source());
    if (!volume) return volume.refusal();
    accept_new_volume(*volume);
    if (!anonymous && !is_of_drill && in_log != mount.source()) volumes_.set_home_name(mount.source(), in_log);
    const bool fills = !mount.no_copy();
    if (!is_other_driver(volume->driver)) return bind_volume(std::move(mount), volume->mountpoint, fills);
    mount.set_volume_driver(volume->driver);
    return input_.earlier.empty() ? create_driver_volume(std::move(mount)) : start_driver_volume(std::move(mount));
  }

  // As Docker does, a standalone container fills the volume when it is created. A task does so at its start.
  Result<void> create_driver_volume(Mount mount) {
    const bool fills = input_.request.standalone && !mount.no_copy() &&
                       open_in_root(input_.dir + "/merged", mount.target(), O_PATH | O_DIRECTORY);
    if (fills) return bind_by_driver(std::move(mount), true);
    plan_.shown.push_back(std::move(mount));
    return {};
  }

  Result<void> start_driver_volume(Mount mount) {
    const bool fills = !input_.request.standalone && !mount.no_copy();
    return bind_by_driver(std::move(mount), fills);
  }

  Result<void> bind_by_driver(Mount mount, bool fills) {
    const auto folder = volumes_.mount_by_driver(mount, input_.container_id);
    if (!folder) return folder.refusal();
    return bind_volume(std::move(mount), *folder, fills);
  }

  Result<void> bind_volume(Mount mount, const std::string& folder, bool fills) {
    Result<std::string> data = folder;
    if (!mount.volume_subpath().empty()) {
      data = bind_part(*data, mount.volume_subpath());
      if (!data) return data.refusal();
    }
    if (fills && fs::is_directory(*data)) {
      auto copied = volumes_.copy_up(mount.source(), *data, input_.dir + "/merged", mount.target());
      if (!copied) return copied;
    }
    Options options{"rbind", "rprivate"};
    add_read_only(mount, false, options);
    add_restrictions_of(*data, options);
    put(plan_.oci, {mount.target(), "bind", *data, options});
    plan_.shown.push_back(std::move(mount));
    return {};
  }

  // A directory or file inside a volume, whose links are followed inside only. Who has the volume may replace it by a
  // link at any moment, so what was found is bound to a place of this container's, and the runtime mounts that.
  Result<std::string> bind_part(const std::string& data_dir, const std::string& subpath) {
    const auto part = open_in_root(data_dir, subpath, O_PATH);
    struct stat info = {};
    if (!part || ::fstat(part.get(), &info) != 0) return no_part(subpath);
    const std::string parts = input_.dir + kParts, place = parts + "/" + std::to_string(parts_++);
    std::error_code error;
    fs::create_directories(S_ISDIR(info.st_mode) ? place : parts, error);
    const UniqueFd file{S_ISDIR(info.st_mode) ? -1 : ::open(place.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
    const auto found = "/proc/self/fd/" + std::to_string(part.get());
    if (!error && ::mount(found.c_str(), place.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0 &&
        ::mount(nullptr, place.c_str(), nullptr, MS_SLAVE | MS_REC, nullptr) == 0)  // or its unmount would propagate
      return place;
    return bad_mount("volume", "cannot mount path " + subpath + ": " + ::strerror(errno));
  }

  bool is_taken(const std::string& target) const {
    return std::any_of(plan_.shown.begin(), plan_.shown.end(),
                       [&](const Mount& each) { return each.target() == target; });
  }

  // Whoever mounts a /dev wants all of it, terminals and shared memory included.
  void drop_standard_devices() {
    std::erase_if(plan_.oci, [&](const OciMount& each) {
      return each.destination.starts_with("/dev/") && !is_taken(each.destination);
    });
  }

  Result<void> add_image_volume(const std::string& target) {
    const auto normal = mount_target(target);
    if (is_taken(normal)) return {};
    Mount mount;
    mount.set_type(Mount::VOLUME);
    mount.set_target(normal);
    mount.set_volume_driver(run_options(input_.request).value("VolumeDriver", ""));
    return add_volume(std::move(mount));
  }

  Result<void> add_shared_memory() {
    if (input_.request.shared_memory.empty()) return {};
    const std::string place = input_.dir + kParts + "/shm";
    std::error_code error;
    fs::create_directories(place, error);
    if (error) return Refusal{Errc::fault, "cannot make " + place + ": " + error.message()};
    if (auto mounted = mount_from(input_.request.shared_memory, kSharedMemory, place); !mounted) return mounted;
    put(plan_.oci, {kSharedMemory, "bind", place, {"rbind", "rprivate"}});
    return {};
  }

  Result<void> add_etc_files() {
    const std::string& gateway = input_.request.standalone ? input_.node.own_gateway : input_.node.task_gateway;
    const auto written =
        write_etc_files(input_.request, {input_.process.hostname, gateway, input_.defaults.dns}, input_.dir);
    if (!written) return written;
    for (const char* name : {"hosts", "hostname", "resolv.conf"}) {
      const auto destination = std::string{"/etc/"} + name;
      const auto taken = [&](const auto& each) { return each.destination == destination; };
      if (std::any_of(plan_.oci.begin(), plan_.oci.end(), taken)) continue;
      OciMount mount{destination, "bind", input_.dir + "/" + name, {"rbind", "rprivate"}};
      if (input_.request.task->spec().container().read_only()) mount.options.emplace_back("ro");
      put(plan_.oci, std::move(mount));
    }
    return {};
  }

  // What a templated secret or config asks for by {{secret "target"}} and its like.
  std::optional<Result<std::string>> look_up(const std::string& kind, const std::string& name) const {
    if (kind == "env") {
      for (const auto& entry : input_.process.env)
        if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
      return std::string{};
    }
    if (kind != "secret" && kind != "config") return std::nullopt;
    for (const AssignedFile& file : input_.request.task->files())
      if (file.secret() == (kind == "secret") && file.reference().file_name() == name) return file.data();
    return Refusal{Errc::invalid, kind + " target " + name + " not found"};
  }

  Result<void> find_owner(TaskFile& file) const {
    if (file.owner.empty()) return {};
    const Result<User> owner = resolve_user(file.owner, {}, read_accounts(input_.dir + "/merged"));
    if (!owner) return invalid("invalid owner of " + file.path + ": " + owner.refusal().text);
    file.uid = owner->uid;
    file.gid = owner->gid;
    return {};
  }

  Result<void> add_task_files() {
    auto files = input_.request.files;
    TaskTemplates templates{*input_.request.task, input_.node, kFileTemplatesWorkMax};
    for (TaskFile& file : files) {
      if (auto found = find_owner(file); !found) return found;
      if (!file.templated) continue;
      auto data = templates.expand_file(
          file.data, file.secret, [this](const auto& name, const auto& argument) { return look_up(name, argument); });
      if (!data) return invalid(file.path + ": " + data.refusal().text);
      file.data = std::move(*data);
    }
    const auto sources = write_task_files(files, input_.dir + "/files");
    if (!sources) return sources.refusal();
    for (std::size_t n = 0; n < sources->size(); ++n) {
      const auto& path = input_.request.files[n].path;
      put(plan_.oci, {path, "bind", (*sources)[n], {"rbind", "rprivate", "ro", "nosuid", "nodev", "noexec"}});
    }
    return {};
  }

  const MountInput& input_;
  Volumes& volumes_;
  TaskTemplates templates_;  // of the mounts
  MountPlan plan_;
  int parts_ = 0;
};

}  // namespace

std::string mount_target(const std::string& typed) {
  const auto path = (fs::path{typed} / "").lexically_normal();  // ends with a slash in any case
  return path.has_relative_path() ? path.parent_path().string() : path.string();
}

Result<MountPlan> plan_mounts(const MountInput& input, Volumes& volumes) { return Planner{input, volumes}.run(); }

void erase_task_files(const std::string& dir) {
  std::error_code ignored;  // most containers have none
  for (const auto& file : fs::directory_iterator{dir + "/files", ignored}) fs::resize_file(file.path(), 0, ignored);
}

bool unmount_sources(const std::string& dir) {
  const auto unmount = [](const std::string& path) {
    while (::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
    }
    return errno == EINVAL || errno == ENOENT;  // nothing is mounted there
  };
  bool all = unmount(dir + "/files");
  std::error_code error;
  for (fs::directory_iterator part{dir + kParts, error}, end; !error && part != end; part.increment(error))
    all = unmount(part->path()) && all;
  return all && (!error || error == std::errc::no_such_file_or_directory);
}

}  // namespace skein
