#include "runtime/volumes/local/local_moves.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ranges>
#include <set>
#include <utility>

#include "events/base/files.h"
#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/files/volumes.h"
#include "runtime/system/watcher.h"
#include "runtime/volumes/local/changed_files.h"
#include "runtime/volumes/local/incoming_copy.h"
#include "runtime/volumes/local/rsync_programs.h"
#include "runtime/volumes/local/sparse_files.h"

namespace skein {
namespace {

constexpr const char* kIncomingPrefix = ".incoming-";
constexpr const char* kOutgoingPrefix = ".outgoing-";
constexpr const char* kNothingPrefix = ".nothing-";  // an empty folder, which stands for a volume that does not exist
constexpr std::chrono::hours kLeftoverAge{24};

std::string move_path(const std::string& root, const char* prefix, const VolumeMove& move) {
  return root + "/" + prefix + std::to_string(move.index());
}

Result<void> check_plain(const Volume& volume, const std::string& hostname) {
  const std::string which = "volume " + volume.name + " on " + hostname;
  if (is_other_driver(volume.driver))
    return Refusal{Errc::failed_precondition, which + " has the driver " + volume.driver};
  if (!volume.options.empty())
    return Refusal{Errc::failed_precondition, which + " has mount options, and only plain volumes can move"};
  std::error_code error;
  const std::string folder = std::filesystem::path{volume.mountpoint}.parent_path();
  if (std::filesystem::is_symlink(volume.mountpoint, error) || std::filesystem::is_symlink(folder, error))
    return Refusal{Errc::failed_precondition, which + " is a symbolic link, and only plain volumes can move"};
  if (const Result<void> own = check_no_mounts(folder); !own)
    return Refusal{Errc::failed_precondition, which + " is not a plain folder: " + own.refusal().text};
  return {};
}

// Unless it is empty, calls `send` with a file that has this text.
Result<void> with_list(const std::string& text, const std::function<Result<void>(int fd)>& send) {
  if (text.empty()) return send(-1);
  const UniqueFd list{::memfd_create("files", MFD_CLOEXEC)};
  if (!list || !write_all(list.get(), text) || ::lseek(list.get(), 0, SEEK_SET) != 0)
    return Refusal{Errc::fault, std::string{"cannot list the changed files: "} + std::strerror(errno)};
  return send(list.get());
}

// Sends the listed files whatever their size and time, and then all that differs. The sparse ones have been sent. At
// rest they have their size and time, so rsync only gives them their owners, modes and links.
Result<void> send_pass(const std::function<Result<void>(const RsyncRun&)>& send, const RsyncRun& run,
                       const ChangedFiles& changed) {
  const std::set<std::string_view> sparse{changed.sparse.begin(), changed.sparse.end()};
  std::string listed, excluded;
  for (const auto path : std::views::split(changed.list, '\0'))
    if (!path.empty() && !sparse.contains(std::string_view{path}))
      listed.append(std::string_view{path}).push_back('\0');
  for (const std::string& path : changed.sparse) excluded += rsync_pattern(path);
  const auto send_listed = [&](int fd) { return send({run.folder, true, fd, run.is_in_use}); };
  const auto send_all_but = [&](int fd) { return send({run.folder, changed.is_all, -1, run.is_in_use, fd}); };
  if (auto sent = listed.empty() ? Result<void>{} : with_list(listed, send_listed); !sent) return sent;
  if (auto sent = with_list(excluded, send_all_but); !sent || excluded.empty() || run.is_in_use) return sent;
  return send(run);
}

TransferProgram sparse_files_program(TransferProgram::Joined joined, std::function<Result<void>(int socket)> function) {
  TransferProgram program;
  program.process.argv = {"the copy of sparse files"};
  program.joined = joined;
  program.function = std::move(function);
  return program;
}

}  // namespace

LocalMoves::LocalMoves(Options options) : options_{std::move(options)} {}

LocalMoves::~LocalMoves() { gate_.close(); }

Result<void> LocalMoves::run(const LocalMoveJob& job, const OnVolumeBytes& on_bytes) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return Refusal{Errc::unavailable, "this node is stopping"};
  switch (job.kind) {
    case LocalMoveJob::Kind::copy:
    case LocalMoveJob::Kind::last_copy:
      return copy(job.order, job.kind == LocalMoveJob::Kind::last_copy, on_bytes);
    case LocalMoveJob::Kind::install:
      return install(job.order.move());
    case LocalMoveJob::Kind::set_aside:
      return set_aside(job.order.move());
    case LocalMoveJob::Kind::forget:
      break;
  }
  return forget(job.order.move());
}

std::shared_ptr<const PassStart> LocalMoves::exchange_pass(std::uint64_t index, std::shared_ptr<const PassStart> next) {
  Watcher::call([&] {
    passes_[index].swap(next);
    if (!passes_[index]) passes_.erase(index);
  });
  return next;
}

Result<void> LocalMoves::check_unused(const std::string& volume, const std::string& hostname, bool allows_tasks) const {
  for (const User& user : options_.users(volume))
    if (user.is_standalone || !allows_tasks)
      return Refusal{Errc::conflict, "the container " + user.name + " on " + hostname + " uses volume " + volume};
  return {};
}

// rsync also copies the sparse files if that fails, as it does where a folder has taken the name of a file.
Result<void> LocalMoves::send_changes(const LocalMoveOrder& order, const RsyncRun& run, ChangedFiles& changed,
                                      const OnVolumeBytes& on_bytes) {
  const Result<std::string> rsync = find_rsync(options_.rsync, "sending", order.move().from_hostname());
  if (!rsync) return rsync.refusal();
  TransferPart first;
  std::uint64_t done = 0;
  const auto transfer = [&](TransferProgram program) {
    program.on_bytes = [&, before = done](std::uint64_t bytes) {
      done = std::min(before + bytes, changed.bytes);
      if (on_bytes) on_bytes(done, changed.bytes);
    };
    return options_.peers.transfer({order.move().to(), order.to_host()}, first, program);
  };
  first.set_sparse_files(order.move().index());
  const auto send_sparse = [&](int socket) { return send_sparse_files(run.folder, changed.sparse, socket); };
  if (!changed.sparse.empty()) {
    const Result<void> sent = transfer(sparse_files_program(TransferProgram::Joined::output, send_sparse));
    if (!sent && sent.refusal().code == Errc::exhausted) return sent;
    if (!sent) changed.sparse.clear();
  }
  first.set_local_move(order.move().index());
  return send_pass([&](const RsyncRun& each) { return transfer(rsync_sender(*rsync, each)); }, run, changed);
}

// After a failed pass nothing is known about the receiver's files: it may have lost power before its flush.
Result<void> LocalMoves::copy(const LocalMoveOrder& order, bool is_last, const OnVolumeBytes& on_bytes) {
  const VolumeMove& move = order.move();
  if (auto unused = check_unused(move.volume(), move.from_hostname(), !is_last); !unused) return unused;
  if (options_.volumes.is_lost(move.volume()))
    return Refusal{Errc::failed_precondition,
                   "volume " + move.volume() + " has lost its folder on " + move.from_hostname()};
  if (order.home_index() != 0)
    if (auto here = options_.volumes.check_home({move.volume(), move.from(), order.home_index()}); !here)
      return Refusal{here.refusal().code, move.from_hostname() + ": " + here.refusal().text};
  const std::shared_ptr<const PassStart> previous = exchange_pass(move.index(), nullptr);
  std::string folder = options_.root + "/" + move.volume();
  Result<ChangedFiles> changed = ChangedFiles{};
  if (const Result<Volume> volume = options_.volumes.find(move.volume())) {
    if (auto plain = check_plain(*volume, move.from_hostname()); !plain) return plain;
    options_.volumes.keep_for_task(move.volume());
    changed = find_changed_files(folder, previous.get(), options_.margin, gate_);
    if (!changed) return changed.refusal();
  } else {
    if (::access((folder + "/_data").c_str(), F_OK) == 0 || errno != ENOENT)
      return Refusal{Errc::fault, "cannot read volume " + move.volume() + " on " + move.from_hostname()};
    folder = move_path(options_.root, kNothingPrefix, move);
    std::error_code error;
    std::filesystem::create_directories(folder, error);
  }
  if (auto sent = send_changes(order, {.folder = folder, .is_in_use = !is_last}, *changed, on_bytes); !sent)
    return sent;
  if (on_bytes) on_bytes(changed->bytes, changed->bytes);
  exchange_pass(move.index(), std::make_shared<const PassStart>(std::move(changed->start)));
  return check_unused(move.volume(), move.from_hostname(), !is_last);
}

Result<void> LocalMoves::check_replaceable(const VolumeMove& move) const {
  const Result<Volume> existing = options_.volumes.find(move.volume());
  if (!existing) return {};
  if (auto plain = check_plain(*existing, move.to_hostname()); !plain) return plain;
  return check_unused(move.volume(), move.to_hostname(), false);
}

Result<void> LocalMoves::receive(const VolumeMove& move, const IncomingTransfer& transfer) {
  const Gate::Pass pass = gate_.enter();
  if (!pass) return Refusal{Errc::unavailable, "the node " + move.to_hostname() + " is stopping"};
  const Result<std::string> rsync = find_rsync(options_.rsync, "receiving", move.to_hostname());
  if (!rsync) return rsync.refusal();
  if (auto replaceable = check_replaceable(move); !replaceable) return replaceable;  // before a task stops for nothing
  const Result<IncomingCopy> incoming = IncomingCopy::open(move_path(options_.root, kIncomingPrefix, move), gate_);
  if (!incoming) return incoming.refusal();
  remove_leftovers_for(move.volume());
  if (auto space = incoming->check_space(move.to_hostname()); !space) return space;
  if (auto begun = incoming->begin_pass(move.volume()); !begun) return begun;
  Result<TransferProgram> program = rsync_receiver(*rsync, incoming->copy(), incoming->config());
  if (!program) return program.refusal();
  if (transfer.first.has_sparse_files())
    program = sparse_files_program(TransferProgram::Joined::input,
                                   [&](int socket) { return receive_sparse_files(incoming->copy(), socket); });
  program->check = [&] { return incoming->check_space(move.to_hostname()); };
  const Result<void> received = transfer.run(*program);
  if (auto space = program->check(); !space || (!received && received.refusal().code == Errc::exhausted)) {
    (void)incoming->remove();
    return space ? received : space;
  }
  return received ? incoming->end_pass() : received;
}

std::string LocalMoves::free_name(const std::string& wanted) const {
  std::string name = wanted;
  for (int number = 2; options_.volumes.find(name); ++number) name = wanted + "-" + std::to_string(number);
  return name;
}

// An empty volume is renamed too before it is removed, because ended containers would prevent its removal.
Result<void> LocalMoves::make_room(const VolumeMove& move) {
  if (!options_.volumes.find(move.volume())) return {};
  const std::string aside = free_name(move.volume() + ".before-move");
  if (auto renamed =
          options_.volumes.rename(move.volume(), aside, [&](const auto&) { return check_replaceable(move); });
      !renamed)
    return renamed;
  std::error_code error;
  if (std::filesystem::is_empty(options_.root + "/" + aside + "/_data", error)) (void)options_.volumes.remove(aside);
  return {};
}

Result<void> LocalMoves::install(const VolumeMove& move) {
  const Result<IncomingCopy> incoming = IncomingCopy::open(move_path(options_.root, kIncomingPrefix, move), gate_);
  if (!incoming) return incoming.refusal();
  if (!incoming->is_whole())
    return Refusal{Errc::failed_precondition, move.to_hostname() + " has no complete copy of volume " + move.volume()};
  if (!incoming->has_volume()) return flush_file_system(options_.root);  // an earlier call may have ended before that
  if (auto plain = incoming->check_layout(); !plain) return plain;
  if (auto replaceable = check_replaceable(move); !replaceable) return replaceable;
  if (auto room = make_room(move); !room) return room;
  return options_.volumes.adopt(incoming->copy(), move.volume());
}

// The marker keeps a repetition from replacing the data with a volume that has been created under the name since.
Result<void> LocalMoves::set_aside(const VolumeMove& move) {
  struct stat folder = {};
  if (!options_.volumes.find(move.volume()) || ::stat((options_.root + "/" + move.volume()).c_str(), &folder) != 0)
    return {};
  const std::string marker = move_path(options_.root, kOutgoingPrefix, move);
  const std::string inode = std::to_string(folder.st_ino);
  if (const auto noted = read_file(marker); noted && *noted != inode) return {};
  const auto is_unused = [&](const auto&) { return check_unused(move.volume(), move.from_hostname(), false); };
  if (auto unused = is_unused(0); !unused) return unused;
  (void)replace_file(marker, inode);  // a full disk is a reason to move, and must not prevent it
  options_.volumes.absences().note_move({move.volume(), move.from(), move.index()}, move.to_hostname());
  return options_.volumes.rename(move.volume(), free_name(move.volume() + ".moved-away"), is_unused);
}

Result<void> LocalMoves::forget(const VolumeMove& move) {
  exchange_pass(move.index(), nullptr);
  ::unlink(move_path(options_.root, kOutgoingPrefix, move).c_str());
  ::rmdir(move_path(options_.root, kNothingPrefix, move).c_str());
  const std::string folder = move_path(options_.root, kIncomingPrefix, move);
  if (::access(folder.c_str(), F_OK) != 0) return {};
  const Result<IncomingCopy> incoming = IncomingCopy::open(folder, gate_);
  return incoming ? incoming->remove() : incoming.refusal();
}

void LocalMoves::remove_leftovers_for(const std::string& volume) const {
  namespace fs = std::filesystem;
  Gate no_waiting;
  no_waiting.refuse();
  std::error_code error;
  for (fs::directory_iterator entry{options_.root, error}; !error && entry != fs::directory_iterator{};
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    const bool is_copy = name.starts_with(kIncomingPrefix);
    if (!is_copy && !name.starts_with(kOutgoingPrefix) && !name.starts_with(kNothingPrefix)) continue;
    std::error_code failed;
    const fs::file_time_type changed_at = entry->last_write_time(failed);
    const bool is_old = !failed && changed_at < fs::file_time_type::clock::now() - kLeftoverAge;
    if (!is_copy && is_old) fs::remove(entry->path(), failed);
    if (!is_copy || failed) continue;
    const Result<IncomingCopy> copy = IncomingCopy::open(entry->path().string(), no_waiting);
    if (copy && (is_old || (volume.empty() ? !copy->is_whole() : copy->volume() == volume))) (void)copy->remove();
  }
}

}  // namespace skein
