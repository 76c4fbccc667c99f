// VolumeStore: the disks, programs and connections with which a node keeps volumes. A port: no CAF here.
// runtime/volumes implements it with btrfs, rsync, restic and gRPC, and the simulation with data.
//
// It decides nothing (docs/dev/design/volumes.md). Each call returns at once, and its `done` is called once, from any
// thread, unless the daemon stops. Jobs run in parallel; one that hangs delays no job of another volume, and no job on
// containers or leases. What a job has reported survives a power cut. Errors are sentences for users, without secrets.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/volume_orders.pb.h"
#include "events/proto/volume_peers.pb.h"

namespace skein {

struct PoolName {
  std::string id, name;         // of the volume
  std::int64_t size_bytes = 0;  // the option `size`; 0: the pool grows
};

struct PoolContents {
  bool exists = false;
  std::uint64_t live_epoch = 0;         // of the writable data; 0: there is none
  bool live_changed = false;            // it may differ from the newest snapshot
  std::vector<HeldSnapshot> snapshots;  // the whole ones, by epoch and sequence
  std::uint64_t used_bytes = 0, pool_bytes = 0;
  bool short_of_space = false;
  std::uint64_t data_bytes = 0;  // the part of `used_bytes` that the files take; 0: not measured
};

// At most one at a time for a volume. Each creates the pool if it needs one, and returns the contents afterwards.
struct PoolJob {
  enum class Kind : unsigned char {
    look,      // mounts the pool if it exists, gives it its size, and compares the data with the newest snapshot
    activate,  // makes `source` the writable data of `epoch`. REQUIRES that there is none, or `keeps_live`
    snapshot,  // of the writable data. The store sets the times, and the next sequence
    retire,    // deletes the writable data, after taking `snapshot` of it if that has a name. Refused: it is mounted,
               // or there is no name and it differs from every snapshot
    drop,      // deletes the snapshots `names`
    discard    // deletes the pool and the note. Refused: it is mounted
  };
  Kind kind = Kind::look;
  PoolName pool;
  std::uint64_t epoch = 0;
  VolumeSource source = {};
  bool keeps_live = false;        // activate: the writable data of an earlier epoch gets this one
  BackupOrder fetch = {};         // for source.backup; secret
  HeldSnapshot snapshot = {};     // its name and number
  bool only_if_changed = false;   // snapshot: not if the newest one has this epoch and the same content
  bool needs_unused = false;      // snapshot: refused (conflict), with the users' names, if it is mounted
  bool is_dated_by_data = false;  // retire: at_ns of the snapshot is the time of the last change of a file
  std::vector<std::string> names = {};
  std::string node_id = {};      // activate: this node's
  std::uint64_t home_index = 0;  // activate: as in VolumeOrder. Refused: the node lacks the data of that plain volume
};

// Of the containers that have the volume. `check` is refused (conflict), with its name, if a standalone one runs.
enum class VolumeUsersJob : unsigned char { freeze, thaw, kill, check };

struct VolumePeer {
  std::string node_id, host;
};
enum class MachineAnswer : unsigned char { answers, silent, unknown };  // unknown: this node could not ask
using OnVolumeBytes = std::function<void(std::uint64_t bytes, std::uint64_t total_bytes)>;  // twice a second at most

// Of the move of a plain volume. At most one at a time for a move.
struct LocalMoveJob {
  enum class Kind : unsigned char {
    copy,       // `from`: one pass, which ends when `to` has flushed it. Refused: a standalone container runs with it
    last_copy,  // the same; refused if any container runs with it, before or after
    install,    // `to`: the copy becomes the volume. May be repeated
    set_aside,  // `from`: renames the volume. May be repeated
    forget      // either: the move is over; deletes an unfinished copy
  };
  Kind kind = Kind::copy;
  LocalMoveOrder order;
};

// What other nodes and this node's containers ask of the volumes actor. Callable from any thread; no call blocks. An
// answer that is dropped means that the actor has ended. `caller` is the node id in the caller's certificate.
class VolumeAuthority {
 public:
  template <class Value>
  using Answer = std::function<void(Result<Value>)>;
  virtual ~VolumeAuthority() = default;

  virtual void greeted(std::string caller, VolumeGreeting greeting, Answer<VolumeGreetingReply> answer) = 0;
  // If it is allowed, the store receives the snapshot and then calls received(), whatever the result.
  virtual void may_receive(std::string caller, SnapshotOffered offer, Answer<PoolName> answer) = 0;
  virtual void received(SnapshotOffered offer, Result<PoolContents> contents) = 0;
  virtual void may_receive_local(std::string caller, std::uint64_t move_index, Answer<VolumeMove> answer) = 0;
  // One of VolumeOrders.relayed. unavailable: this node has none for that caller and transfer.
  virtual void may_relay(std::string caller, TransferPart first, Answer<BackupOrder> answer) = 0;
  // not_found: the node has no order for a volume of this name.
  virtual void find(std::string name, Answer<ClusterVolume> answer) = 0;
  virtual void list(Answer<std::vector<ClusterVolume>> answer) = 0;
  // The mount counts as a use from before this call. The answer is the epoch whose data may be mounted.
  virtual void may_mount(std::string name, Answer<std::uint64_t> answer) = 0;
};

class VolumeStore {
 public:
  template <class Value>
  using Done = std::function<void(Result<Value>)>;
  virtual ~VolumeStore() = default;

  struct Found {
    std::vector<PoolName> pools;
    std::vector<VolumeNote> notes;
  };
  virtual Found found() = 0;                                           // at the start; reads only small files
  virtual void serve(std::shared_ptr<VolumeAuthority> authority) = 0;  // null: nothing is served any more
  virtual void listen(bool is_needed, Done<void> done) = 0;            // opens or closes the port for other nodes

  virtual void set_places(VolumePlaces places) = 0;
  // `on_change` replaces the earlier one. It is called soon, and again whenever the old copies change.
  virtual void watch_holdings(std::function<void(VolumeHoldings)> on_change) = 0;

  virtual void save(VolumeNote note, Done<void> done) = 0;
  virtual void run(PoolJob job, Done<PoolContents> done) = 0;
  virtual void run(std::string volume, VolumeUsersJob job, Done<void> done) = 0;  // by name
  virtual void run(LocalMoveJob job, OnVolumeBytes on_bytes, Done<void> done) = 0;
  virtual void run(BackupOrder job, Done<std::string> done) = 0;  // the answer is restic's id of the snapshot

  // These two end within `timeout_ns`.
  virtual void greet(VolumePeer peer, VolumeGreeting greeting, std::int64_t timeout_ns,
                     Done<VolumeGreetingReply> done) = 0;
  virtual void probe(std::string host, std::int64_t timeout_ns, std::function<void(MachineAnswer)> done) = 0;
  // Ends when the peer has the snapshot on its disk, or seconds after the connection has failed.
  virtual void send(VolumePeer peer, SnapshotOffered offer, OnVolumeBytes on_bytes, Done<void> done) = 0;
};

}  // namespace skein
