// View: the whole state at one index, folded from records, with the look-ups that decisions and reads need.
//
// Is: a pure fold; View(records 1..n) == View(snapshot at k) then records k+1..n, byte for byte (state_digest).
// Is not: thread-safe. One owner folds it (the view actor; the history actor has its own); readers ask the owner and
// take away shared_ptrs, which never change: folding replaces a state by a new one.
//
// Invariants: index() is the last record folded; every task's (service_id, spec_version) resolves by spec() as long as
// the task exists; the indexes agree with the tasks; states handed out are immutable.
//
// The fold is total: an event about an aggregate that is not there (a record ahead of it ended it) changes nothing.
// CHECKed, because no fold can go on from it: a gap in the index, a creation of what exists, a task without its spec,
// an event of a kind this binary does not know and may not ignore.
//
// Settled tasks are kept packed (task_table.h), so two reads of the same task may give two equal messages at two
// addresses. Measured by tools/bench/view_bench: bytes a task, events a second.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"
#include "events/views/frozen_view.h"
#include "events/views/object.h"
#include "events/views/packed_task.h"
#include "events/views/singletons.h"

namespace skein {

class ChangedIds;
class DigestSum;
class StateDelta;
struct TaskSteps;

using ClusterPtr = std::shared_ptr<const Cluster>;
using StoragePtr = std::shared_ptr<const Storage>;
using NodePtr = std::shared_ptr<const Node>;
using ServicePtr = std::shared_ptr<const Service>;
using TaskPtr = std::shared_ptr<const Task>;
using NetworkPtr = std::shared_ptr<const Network>;
using FilePtr = std::shared_ptr<const File>;
using SpecPtr = std::shared_ptr<const SpecVersion>;

// One aggregate that a record changed: its state after the record. `removed`: it is gone, `id` was its id.
struct Change {
  Aggregate kind = Aggregate::log;
  std::string id;
  bool removed = false;
  AnyState state;  // last known if removed
};

class View {
 public:
  View();
  ~View();
  View(View&&) noexcept;
  View& operator=(View&&) noexcept;
  View(const View&) = delete;
  View& operator=(const View&) = delete;

  static View from_snapshot(const Snapshot& snapshot);
  Snapshot to_snapshot() const;  // canonical order; state_digest set
  FrozenView frozen() const;     // the same in two steps, of which only this one needs the View

  // A state as parts (events/proto/history.proto), each smaller than a snapshot: what changed, or all. from_deltas
  // wants the newest first and ends with the first that is whole. Commands are not in them, so such a View remembers
  // none.
  std::string changes_of(const ChangedIds& changed) const;  // a serialised StateDelta
  std::string whole_state() const;                          // likewise
  static View from_deltas(std::span<const StateDelta> newest_first);

  // Folds the next record. REQUIRES record.index() == index() + 1. Returns what changed, one entry an aggregate:
  // first all but tasks, then tasks, each in the order of the record's events. Most events of the log itself
  // (TermStarted ...) change no aggregate. What was born and ended within the record is there, as removed.
  std::vector<Change> apply(const Record& record);
  // The same, for a caller that needs no changes.
  void advance(const Record& record);
  void advance(const TaskSteps& records);
  // A hint that records about these tasks come next (TaskTable::prefetch). Other ids are ignored.
  void prefetch_tasks(std::span<const std::string_view> ids) const;

  LogIndex index() const;
  Term term() const;
  WallTime time() const;  // of the last record
  const std::string& record_digest() const;
  // Raft's membership by the records up to index(); and what all managers can read (events/store/log_level.h).
  const std::vector<RaftPeer>& managers() const;
  std::uint32_t log_level() const;
  // Whether a spec is without values that a later record erases. The state digest then differs from the one that this
  // index had (state_summary.h).
  bool lacks_values() const;
  const std::vector<TimeSetBack>& set_back() const;  // where the log's time went back
  // The images that its tasks have run (ran_images.h); nullptr: none were logged. Not covered by the digest.
  const ServiceImages* images_of(std::string_view service_id) const;
  // Digest of the state, 32 bytes, the same on every manager at the same index and after restoring a snapshot.
  // Covers the cluster, all aggregates, the spec table, the remembered commands and removals; not what the log says of
  // itself. Kept up to date incrementally: O(what changed since it was last asked for). Shows divergence, not malice.
  std::string state_digest() const;
  DigestSum digest_without_commands() const;  // the part of it that a View made from deltas has, too

  ClusterPtr cluster() const;  // nullptr before ClusterFounded
  // A copy with the fields and the revision of its singletons, as answers have it. There may be thousands of homes.
  ClusterPtr joined_cluster(bool with_homes = false) const;

  // Never nullptr. The references are valid until the next record.
  const Singletons& singletons() const;
  StoragePtr storage() const { return singletons().get<Storage>(); }
  StatePtr<KeptContents> kept_contents() const { return singletons().get<KeptContents>(); }
  StatePtr<RouteAuthority> route_authority() const { return singletons().get<RouteAuthority>(); }
  const std::string& value_key_payload() const { return singletons().get<HiddenValuesKey>()->value_key_payload(); }
  const auto& access_tokens() const { return singletons().get<AccessTokens>()->access_tokens(); }
  const auto& problems() const { return singletons().get<ProblemList>()->problems(); }  // that have not ended
  const Erasures& erasures() const { return *singletons().get<Erasures>(); }

  // For any kind that has a table (aggregates.h). Other kinds have no objects here.
  Object object(Aggregate kind, std::string_view id) const;  // empty if there is none
  std::vector<Object> objects(Aggregate kind) const;         // in id order
  std::size_t count(Aggregate kind) const;
  Result<Object> find(Aggregate kind, std::string_view typed) const;  // as find_node() and the others below

  // By id; nullptr when there is none.
  NodePtr node(std::string_view id) const;
  ServicePtr service(std::string_view id) const;
  TaskPtr task(std::string_view id) const;
  NetworkPtr network(std::string_view id) const;
  FilePtr secret(std::string_view id) const;
  FilePtr config(std::string_view id) const;

  // By exact name.
  ServicePtr service_named(std::string_view name) const;
  NetworkPtr network_named(std::string_view name) const;
  FilePtr secret_named(std::string_view name) const;
  FilePtr config_named(std::string_view name) const;

  // Nodes that are none any more, but whose certificates may still be good.
  bool was_removed(std::string_view node_id) const;
  std::vector<std::string> removed_nodes() const;

  // As a user types it: full id, else exact name (node: hostname), else unique id prefix. not_found / invalid
  // ("... is ambiguous (n matches found)"), with Docker's texts. A task's name is <service>.<slot or node id>.<task
  // id>. Finding a task by prefix is linear in the number of tasks; everything else is logarithmic or better (node
  // names: linear in nodes).
  Result<NodePtr> find_node(std::string_view typed) const;
  Result<ServicePtr> find_service(std::string_view typed) const;
  Result<TaskPtr> find_task(std::string_view typed) const;
  Result<NetworkPtr> find_network(std::string_view typed) const;
  Result<FilePtr> find_secret(std::string_view typed) const;
  Result<FilePtr> find_config(std::string_view typed) const;

  // All, in id order.
  std::vector<NodePtr> nodes() const;
  std::vector<ServicePtr> services() const;
  std::vector<NetworkPtr> networks() const;
  std::vector<FilePtr> secrets() const;
  std::vector<FilePtr> configs() const;
  std::vector<TaskPtr> tasks() const;
  std::size_t task_count() const;
  std::size_t snapshot_items() const;  // what makes a snapshot large: tasks and remembered commands

  // Indexes, in id order.
  std::vector<TaskPtr> tasks_of_service(std::string_view service_id) const;
  std::vector<TaskProgress> progress_in_service(std::string_view service_id) const;  // in no order; refers to the View
  std::vector<TaskPtr> tasks_on_node(std::string_view node_id) const;                // "": those that have no node yet
  std::vector<TaskPtr> tasks_in_slot(std::string_view service_id, std::uint64_t slot) const;
  std::vector<TaskProgress> progress_in_slot(std::string_view service_id, std::uint64_t slot) const;
  // Those whose container's id begins so. It searches the bytes of all tasks.
  std::vector<TaskPtr> tasks_of_container(std::string_view id_prefix) const;

  // The spec a task was born with. Never nullptr for a (service, version) that a live task or the service itself names.
  SpecPtr spec(std::string_view service_id, std::uint64_t version) const;
  std::vector<SpecPtr> specs() const;  // by service id, then version
  SpecPtr spec_of(const Task& task) const { return spec(task.service_id(), task.spec_version()); }

  // The first outcome of a command seen lately (the last 65,536 commands); nullptr if it is new.
  const RememberedCommand* remembered(std::string_view command_id) const;
  const std::deque<RememberedCommand>& remembered_commands() const;  // by index

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
