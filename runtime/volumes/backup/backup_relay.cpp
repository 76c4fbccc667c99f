#include "runtime/volumes/backup/backup_relay.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <system_error>

#include "events/base/files.h"
#include "events/base/fnv.h"
#include "runtime/input/json_text.h"
#include "runtime/volumes/backup/volume_archive.h"
#include "runtime/volumes/peers/volume_peer_client.h"
#include "runtime/volumes/peers/volume_peer_server.h"

namespace skein {
namespace {

// The manager may get its order after the worker, or be replaced by another leader.
constexpr std::chrono::seconds kManagerWait{30};
constexpr std::chrono::milliseconds kManagerRetryPause{250};
constexpr std::chrono::hours kRelayIdleMax{24};  // restic has a limit of its own, and may work without any output
constexpr std::size_t kSnapshotIdDigits = 64;
constexpr std::uint64_t kStagingReserveBytes = std::uint64_t{1} << 30;

// `attempt` is repeated while the manager cannot be reached.
Result<void> call_manager(const Gate& gate, const std::function<Result<void>()>& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + kManagerWait;
  for (;;) {
    Result<void> done = attempt();
    if (done || done.refusal().code != Errc::unavailable) return done;
    if (gate.is_closed() || std::chrono::steady_clock::now() > deadline)
      return Refusal{Errc::unavailable, fmt::format("a worker reaches the repository through port {} of the leader: {}",
                                                    kVolumePort, done.refusal().text)};
    gate.wait_for(kManagerRetryPause);
  }
}

// The end of the data shuts one direction of the socket down, and a transfer that fails shuts both.
bool is_transfer_cut(int socket) {
  pollfd state{socket, 0, 0};
  return ::poll(&state, 1, 0) != 0;
}

Result<void> store_archive(const Restic& restic, const BackupOrder& order, int socket) {
  if (auto answers = restic.call({.words = {"unlock"}}); !answers) return without_value(answers);
  const std::string name = order.volume_id() + kVolumeArchiveSuffix;
  const Result<std::string> id =
      restic.store({}, {"--stdin", "--stdin-filename", name}, tags_of_volume(order), {order.at_ns()}, socket);
  if (!id) return id.refusal();
  if (!is_transfer_cut(socket) && write_all(socket, *id)) return {};
  static_cast<void>(restic.call({.words = {"forget", *id}}));
  return Refusal{Errc::unavailable, "the worker has not sent all of the volume"};
}

Result<void> check_room_to_stage(const Restic& restic, const std::string& id) {
  const auto stats =
      restic.call({.words = {"stats", "--json", "--no-lock", "--mode", "restore-size", id}, .is_long = true});
  if (!stats) return stats.refusal();
  const nlohmann::json sizes = json_or_null(*stats);
  const std::uint64_t needed = (sizes.is_object() ? sizes.value("total_size", 0ULL) : 0) + kStagingReserveBytes;
  std::error_code ignored;
  if (std::filesystem::space(restic.scratch, ignored).available >= needed) return {};
  return Refusal{Errc::exhausted, fmt::format("the leader needs {} MiB free in {} to pass this backup on to a worker; "
                                              "make room, or restore the volume on a manager",
                                              needed >> 20U, restic.scratch)};
}

// `restic dump` of a folder would lose its hard links and special files, so such a backup is restored here first.
Result<void> send_archive(const Restic& restic, const BackupOrder& order, int socket) {
  const Result<ResticSnapshot> snapshot = find_volume_backup(restic, order.snapshot());
  if (!snapshot) return snapshot.refusal();
  if (is_volume_archive(*snapshot)) return dump_volume_archive(restic, *snapshot, socket);
  if (Result<void> room = check_room_to_stage(restic, snapshot->id); !room) return room;
  const std::string folder = fmt::format("{}{}/{:x}", restic.scratch, kRelayScratch, fnv1a(order.key()));
  const std::shared_ptr<void> cleanup{nullptr, [&folder](void*) { discard_path(folder); }};
  if (Result<void> restored = restore_snapshot(restic, *snapshot, folder); !restored) return restored;
  return run_with_tar(volume_packer(folder), [socket](int archive) -> Result<void> {
    std::string part(std::size_t{1} << 18, '\0');
    ssize_t count = 0;
    while ((count = ::read(archive, part.data(), part.size())) > 0)
      if (!write_all(socket, {part.data(), static_cast<std::size_t>(count)})) break;
    return count == 0 ? Result<void>{} : Refusal{Errc::unavailable, "the worker has not taken all of the backup"};
  });
}

}  // namespace

Result<std::string> store_through_manager(const BackupOrder& order, const BackupContext& context, const Gate& gate) {
  TransferPart first;
  first.set_store_backup(order.key());
  std::string id;
  TransferProgram tar{volume_packer(context.snapshot), TransferProgram::Joined::output};
  tar.on_input = [&id](std::string_view part) { id += part.substr(0, kSnapshotIdDigits - id.size()); };
  tar.idle_max = kRelayIdleMax;
  const Result<void> sent = call_manager(gate, [&] {
    id.clear();
    return context.peers->transfer({order.manager().node_id(), order.manager().host()}, first, tar);
  });
  return sent ? Result<std::string>{id} : sent.refusal();
}

Result<void> fetch_through_manager(const BackupOrder& order, const std::string& folder, const BackupContext& context,
                                   const Gate& gate) {
  TransferPart first;
  first.set_fetch_backup(order.snapshot());
  TransferProgram tar{volume_unpacker(folder), TransferProgram::Joined::input};
  tar.idle_max = kRelayIdleMax;
  return call_manager(gate, [&] {
    discard_path(folder + "/_data");
    return context.peers->transfer({order.manager().node_id(), order.manager().host()}, first, tar);
  });
}

Result<void> relay_backup(const BackupOrder& order, const IncomingTransfer& transfer, const BackupContext& context,
                          const Gate& gate) {
  const bool fetches = order.kind() == BackupOrder::FETCH;
  const Result<Restic> restic = fetches ? restic_of(order, context, gate) : restic_to_write(order, context, gate);
  if (!restic) return restic.refusal();
  TransferProgram program;
  program.process.argv = {"the leader's restic"};
  program.idle_max = kRelayIdleMax;
  program.function = [&](int socket) {
    return fetches ? send_archive(*restic, order, socket) : store_archive(*restic, order, socket);
  };
  return transfer.run(program);
}

}  // namespace skein
