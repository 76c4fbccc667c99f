#include "runtime/containers/crun_live.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <set>

#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/drivers/volume_drivers.h"
#include "runtime/containers/files/disk_use.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/processes/process_list.h"
#include "runtime/containers/processes/usage.h"
#include "runtime/containers/random_hex.h"

namespace skein {
namespace {

// Streams that are at their end.
Result<ProcessStreams> silence() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) return Refusal{Errc::fault, "cannot create a pipe"};
  const UniqueFd closed{ends[1]};
  ProcessStreams streams;
  streams.output.reset(ends[0]);
  return streams;
}

// Has other drivers mount volumes for a view of a stopped container, as long as it exists.
class ViewUser {
 public:
  explicit ViewUser(Volumes& volumes) : volumes_{volumes} {}
  ~ViewUser() { volumes_.release_driver_mounts(id_); }
  ViewUser(const ViewUser&) = delete;
  ViewUser& operator=(const ViewUser&) = delete;

  Result<std::string> folder_of(const Mount& mount) {
    if (is_other_driver(mount.volume_driver())) return volumes_.mount_by_driver(mount, id_);
    Mount local = mount;
    local.set_volume_driver(kLocalVolumeDriver);
    if (auto here = volumes_.check_place(local); !here) return here.refusal();
    const auto volume = volumes_.ensure(local);
    if (!volume) return volume.refusal();
    return volume->mountpoint;
  }

 private:
  Volumes& volumes_;
  const std::string id_ = random_hex(64);
};

Result<ViewedMount> viewed(const Mount& mount, ViewUser& user) {
  std::string source = mount.source();
  if (mount.type() == Mount::VOLUME) {
    const auto data = user.folder_of(mount);
    if (!data) return data.refusal();
    source = *data;
  }
  ViewedMount out{mount.target(), {}, mount.read_only(), !mount.non_recursive()};
  out.source = mount.volume_subpath().empty() ? UniqueFd{::open(source.c_str(), O_PATH | O_CLOEXEC)}
                                              : open_in_root(source, mount.volume_subpath(), O_PATH);
  if (out.source) return out;
  return Refusal{Errc::fault, "cannot mount " + mount.target() + ": " + source + ": " + ::strerror(errno)};
}

// What the runtime would mount again: volumes, binds, and the files under /etc that no mount covers.
Result<std::vector<ViewedMount>> viewed_mounts(const Container& container, ViewUser& user) {
  std::vector<ViewedMount> out;
  std::set<std::string> taken;
  for (const Mount& mount : container.record.mounts) {
    taken.insert(mount.target());
    if (mount.type() != Mount::BIND && mount.type() != Mount::VOLUME) continue;
    auto one = viewed(mount, user);
    if (!one) return one.refusal();
    out.push_back(std::move(*one));
  }
  for (const char* name : {"hosts", "hostname", "resolv.conf"}) {
    UniqueFd file{::open((container.dir + "/" + name).c_str(), O_PATH | O_CLOEXEC)};
    const auto target = std::string{"/etc/"} + name;
    if (file && !taken.contains(target)) out.push_back({target, std::move(file)});
  }
  return out;
}

}  // namespace

// Waits for a start in progress, because a client can read the output and send a signal before it hears of the start.
Result<Container> CrunLive::running(const std::string& typed) const {
  const auto found = table_.find(typed);
  if (!found) return found.refusal();
  auto container = table_.get(found->task_id);
  if (container && container->phase == Phase::created && container->starting.valid()) {
    container->starting.wait();
    container = table_.get(found->task_id);
  }
  if (container && container->phase == Phase::running) return *container;
  if (container && container->record.restart.waiting)
    return Refusal{Errc::conflict, "Container " + found->id + " is restarting, wait until the container is running"};
  return Refusal{Errc::conflict, "container " + found->id + " is not running"};
}

Result<Container> CrunLive::attachable(const std::string& typed) const {
  const auto found = table_.find(typed);
  if (!found) return found.refusal();
  auto container = table_.get(found->task_id);
  if (container && container->phase != Phase::ended) return *std::move(container);
  return Refusal{Errc::conflict, "container " + found->id + " is not running"};
}

Result<std::string> CrunLive::make_exec(const std::string& container, ExecRequest request) {
  if (request.argv.empty()) return Refusal{Errc::invalid, "No exec command specified"};
  const auto found = running(container);
  if (!found) return found.refusal();
  if (cgroups_of(found->record, cgroups_).is_frozen(found->record.id))
    return Refusal{Errc::conflict, "Container " + container + " is paused, unpause the container before exec"};
  return execs_.make(found->record.id, std::move(request));
}

Result<ProcessStreams> CrunLive::start_exec(const std::string& exec, bool attached, TerminalSize size) {
  const auto state = execs_.state(exec);
  if (!state) return state.refusal();
  const auto found = running(state->container_id);
  if (!found) return found.refusal();
  return execs_.start(exec, *found, attached, size);
}

Result<ProcessStreams> CrunLive::attach(const std::string& container) {
  const auto found = attachable(container);
  if (!found) return found.refusal();
  if (!found->start_error.empty()) return silence();  // who starts it will hear why it cannot run
  const UniqueFd directory{::open(found->dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  UniqueFd fd{::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const auto path = "/proc/self/fd/" + std::to_string(directory.get()) + "/attach";
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const bool connected = fd && ::connect(fd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  if (!connected && !found->init.alive()) return silence();  // it has just ended
  if (!connected)
    return Refusal{Errc::fault, "cannot attach to container " + found->record.id + ": " + ::strerror(errno)};
  ProcessStreams streams;
  streams.tagged = true;
  streams.first_process = open_process(found->init);
  if (found->record.task->spec().container().open_stdin()) streams.input.reset(::fcntl(fd.get(), F_DUPFD_CLOEXEC, 3));
  streams.output = std::move(fd);
  return streams;
}

// conmon keeps the terminal of the container's first process; "1 rows columns" on its control pipe resizes it.
Result<void> CrunLive::resize(const std::string& container, TerminalSize size) {
  const auto found = attachable(container);
  if (!found) return found.refusal();
  const UniqueFd control{::open((found->dir + "/ctl").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
  const auto line = "1 " + std::to_string(size.rows) + " " + std::to_string(size.columns) + "\n";
  if (control && ::write(control.get(), line.data(), line.size()) > 0) return {};
  return Refusal{Errc::fault, "cannot resize container " + found->record.id};
}

Result<ProcessList> CrunLive::processes(const std::string& container, const std::string& ps_arguments) const {
  const auto found = running(container);
  if (!found) return found.refusal();
  return list_processes(read_processes(cgroups_of(found->record, cgroups_), found->record.id), ps_arguments);
}

Result<Usage> CrunLive::usage(const std::string& container) const {
  const auto found = running(container);
  if (!found) return found.refusal();
  return read_usage(cgroups_of(found->record, cgroups_), found->record.id, found->init.pid);
}

Result<std::string> CrunLive::root(const std::string& container) const {
  const auto found = table_.find(container);
  if (!found) return found.refusal();
  const auto whole = table_.get(found->task_id);
  if (!whole) return Refusal{Errc::not_found, "No such container: " + container};
  if (whole->phase == Phase::running) return "/proc/" + std::to_string(whole->init.pid) + "/root";
  return whole->dir + "/merged";
}

// One that is created and not started has its mounts already.
static Result<Container> whole_of(const ContainerTable& table, const std::string& typed) {
  const auto found = table.find(typed);
  if (!found) return found.refusal();
  std::optional<Container> whole = table.get(found->task_id);
  if (!whole) return Refusal{Errc::not_found, "No such container: " + typed};
  return *std::move(whole);
}

static Result<FileView> watching_removal(const Container& container, Result<FileView> view) {
  if (view) view->depends_on(container.is_taken_down);
  return view;
}

Result<FileView> CrunLive::files(const std::string& container) const {
  const auto whole = whole_of(table_, container);
  if (!whole) return whole.refusal();
  if (whole->phase != Phase::ended && whole->start_error.empty())
    if (auto view = FileView::of_process(whole->init)) return watching_removal(*whole, std::move(view));
  if (auto mounted = remount_root(whole->dir); !mounted) return mounted.refusal();
  const auto user = std::make_shared<ViewUser>(volumes_);
  auto mounts = viewed_mounts(*whole, *user);
  if (!mounts) return mounts.refusal();
  Result<FileView> view =
      FileView::of_root(whole->dir + "/merged", whole->record.task->spec().container().read_only(), std::move(*mounts));
  if (view) view->keep(user);
  return watching_removal(*whole, std::move(view));
}

Result<std::string> CrunLive::directory_of(const std::string& typed) const {
  const auto whole = whole_of(table_, typed);
  if (!whole) return whole.refusal();
  return whole->dir;
}

Result<FileView> CrunLive::root_files(const std::string& container) const {
  const auto whole = whole_of(table_, container);
  if (!whole) return whole.refusal();
  // A directory of changes must not be in two mounts at a time.
  const std::string merged = whole->dir + "/merged";
  return watching_removal(
      *whole, is_mount_point(merged) ? FileView::of_root(merged, true, {}) : FileView::of_layers(whole->dir, true));
}

// A removal may delete files before they are read, so the result would be incomplete.
static Refusal removed_meanwhile(const std::string& id) {
  return {Errc::not_found, "No such container: " + id + ": it was removed while its files were read"};
}

Result<std::vector<FileChange>> CrunLive::changes(const std::string& container) const {
  const auto whole = whole_of(table_, container);
  if (!whole) return whole.refusal();
  Result<std::vector<FileChange>> found = changes_of(whole->dir);
  if (*whole->is_taken_down) return removed_meanwhile(container);
  return found;
}

Result<ByteSource> CrunLive::layer(const std::string& container) const {
  const auto whole = whole_of(table_, container);
  if (!whole) return whole.refusal();
  Result<ByteSource> source = layer_of_changes(whole->dir);
  if (!source) return source;
  return ByteSource{[container, is_taken_down = whole->is_taken_down, source = *std::move(source)](
                        char* into, std::size_t size_max) -> Result<std::size_t> {
    Result<std::size_t> count = source(into, size_max);
    if (*is_taken_down) return removed_meanwhile(container);
    return count;
  }};
}

std::string CrunLive::layer_files(const std::string& container) const {
  const auto dir = directory_of(container);
  return dir ? *dir + "/upper" : "";
}

std::uint64_t CrunLive::written_bytes(const std::string& container) const {
  const auto found = table_.find(container);
  const auto whole = found ? table_.get(found->task_id) : std::nullopt;
  return whole ? file_bytes_below(whole->dir + "/upper") : 0;
}

}  // namespace skein
