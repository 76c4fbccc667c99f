// LocalMoves: moves plain volumes between nodes with rsync (docs/dev/design/volumes.md).
//
//   <root>/.incoming-INDEX/copy    the receiver's copy, which becomes the volume's folder
//   <root>/.incoming-INDEX/whole   exists while the copy is the flushed result of a complete pass
//   <root>/.incoming-INDEX/volume  its name
//   <root>/.outgoing-INDEX         identifies the folder that the source sets aside
//
// Threads: any but the event loop; calls block. One run() at a time for a move.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "events/base/result.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/peers/volume_peer_client.h"
#include "runtime/volumes/peers/volume_peer_server.h"

namespace skein {

class Volumes;
struct ChangedFiles;
struct PassStart;
struct RsyncRun;

class LocalMoves {
 public:
  struct User {
    std::string name;  // of the container
    bool is_standalone = false;
  };
  struct Options {
    std::string root;  // that of `volumes`; absolute
    Volumes& volumes;
    VolumePeerClient& peers;
    // The containers that have the volume and have processes (created, running or paused). Is called under the volume's
    // lock too.
    std::function<std::vector<User>(const std::string& volume)> users;
    std::string rsync = "rsync";  // on PATH
    // A file whose inode changed this long before a pass began is compared again: a write sets the time at its start.
    std::chrono::nanoseconds margin = std::chrono::seconds{5};
  };
  explicit LocalMoves(Options options);
  ~LocalMoves();

  Result<void> run(const LocalMoveJob& job, const OnVolumeBytes& on_bytes);
  // For VolumePeerServer's on_transfer, once VolumeAuthority::may_receive_local() has allowed it.
  Result<void> receive(const VolumeMove& move, const IncomingTransfer& transfer);
  // A node is not told of moves that end while it is down. This deletes copies that are incomplete, and what moves
  // have left that were last active a day ago. Call at the daemon's start, and again a day later.
  void remove_leftovers() const { remove_leftovers_for({}); }
  // Interrupts scans and waits, and refuses later calls. Transfers end with the client and the server.
  void stop() { gate_.refuse(); }

 private:
  Result<void> copy(const LocalMoveOrder& order, bool is_last, const OnVolumeBytes& on_bytes);
  Result<void> send_changes(const LocalMoveOrder& order, const RsyncRun& run, ChangedFiles& changed,
                            const OnVolumeBytes& on_bytes);
  Result<void> install(const VolumeMove& move);
  Result<void> set_aside(const VolumeMove& move);
  Result<void> forget(const VolumeMove& move);
  Result<void> check_unused(const std::string& volume, const std::string& hostname, bool allows_tasks) const;
  Result<void> check_replaceable(const VolumeMove& move) const;
  Result<void> make_room(const VolumeMove& move);
  // With a volume that is being received, its other copies are deleted, and not the incomplete ones of others.
  void remove_leftovers_for(const std::string& volume) const;
  std::string free_name(const std::string& wanted) const;
  std::shared_ptr<const PassStart> exchange_pass(std::uint64_t index, std::shared_ptr<const PassStart> next);

  const Options options_;
  Gate gate_;
  std::map<std::uint64_t, std::shared_ptr<const PassStart>> passes_;  // the last complete ones; the event loop owns it
};

}  // namespace skein
