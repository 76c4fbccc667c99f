#include "actors/plan/volume/backup_planner.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "events/base/fnv.h"
#include "events/base/text_encoding.h"
#include "events/domain/backup.h"
#include "events/domain/settings.h"
#include "events/domain/volume.h"
#include "events/domain/volume_homes.h"

namespace skein::plan {
namespace {

constexpr std::size_t kShortBackupIdBytes = 8;

// A node could guess a short id, and so be given the backup of another volume at a restore.
bool is_whole_backup_id(const std::string& id) { return id.size() == 64 && backup::is_snapshot_id(id); }

// The snapshot that was requested for this run; nullptr: none.
const VolumeSnapshot* snapshot_of_backup_run(const ClusterVolume& state, std::uint64_t run) {
  for (const VolumeSnapshot& snapshot : state.snapshots())
    if (snapshot.kind() == VolumeSnapshot::BACKUP && snapshot.index() > run) return &snapshot;
  return nullptr;
}

// 0: its node does not report it, so the next run stores the volume again.
std::int64_t content_changed_at_ns(const VolumeSnapshot& snapshot, const VolumeReport* report) {
  if (report == nullptr) return 0;
  const auto held = std::ranges::find(report->snapshots(), volume::snapshot_name(snapshot), &HeldSnapshot::name);
  return held == report->snapshots().end() ? 0 : held->changed_at_ns();
}

std::set<std::string> stored_backup_ids(std::string_view listed) {
  std::set<std::string> ids;
  for (std::size_t at = 0; at < listed.size(); at += kShortBackupIdBytes + 1)
    ids.emplace(listed.substr(at, kShortBackupIdBytes));
  return ids;
}

// A hash of the repository's address. It is logged, so the credentials of a URL are left out.
std::string address_mark(const backup::Repository& repository) {
  for (std::string line : repository.variables) {
    if (!line.starts_with("RESTIC_REPOSITORY=")) continue;
    if (const std::size_t scheme = line.find("://"), at = line.rfind('@'); scheme < at && at != std::string::npos)
      line.erase(scheme + 3, at - scheme - 2);
    return std::to_string(fnv1a(line));
  }
  return {};
}

}  // namespace

class BackupPlanner::Pass {
 public:
  Pass(BackupPlanner& planner, const BackupInput& input) : run_{planner.run_}, in_{input} {}

  BackupPlan make() {
    if (const std::uint64_t index = in_.storage.backup().run(); index != run_.index) {
      const bool is_scheduled = run_.next_is_due;
      run_ = Run{};
      run_.index = index;
      run_.is_scheduled = is_scheduled;
      run_.root = in_.cluster.root_ca_cert_pem();
    }
    open_repository();
    if (backup::is_running(in_.storage.backup())) {
      continue_run();
    } else {
      begin_when_due();
    }
    for (const BackupVolume& each : in_.volumes) drop_leftovers(*each.state);
    return std::move(out_);
  }

 private:
  // True if `at_ns` has come; otherwise the caller is asked to look again then.
  bool has_come(std::int64_t at_ns) {
    if (in_.now.ns >= at_ns) return true;
    if (out_.look_again_at_ns == 0 || at_ns < out_.look_again_at_ns) out_.look_again_at_ns = at_ns;
    return false;
  }

  const Result<backup::Repository>& repository() {
    if (!repository_) repository_.emplace(read_repository());
    return *repository_;
  }

  Result<backup::Repository> read_repository() const {
    if (!settings::is_on(in_.cluster.spec(), settings::kBackupSecret))
      return invalid("the setting backup.secret is off");
    if (!in_.secret) return invalid("backup.secret cannot be read: " + in_.secret.refusal().text);
    auto parsed = backup::parse_repository(in_.secret->data());
    if (!parsed)
      return invalid("secret " + std::string{settings::value_of(in_.cluster.spec(), settings::kBackupSecret)} + ": " +
                     parsed.refusal().text);
    parsed->variables.push_back(std::string{backup::kHostVariable} + "=" + std::string{backup::kHostPrefix} +
                                in_.cluster.id());
    return parsed;
  }

  // Changes with the secret. Workers do not know it, so they cannot report on the orders of the leader's node.
  std::string secret_mark() const { return hex(in_.secret->digest().substr(0, 16)); }
  std::vector<std::string> environment() { return repository()->environment(repository()->password); }

  const BackupReport* report_of(const std::string& key) const {
    const auto found = in_.reports.find(key);
    return found == in_.reports.end() ? nullptr : &found->second;
  }

  // Returns the report, once the job has ended.
  const BackupReport* order_on_leader(BackupOrder::Kind kind, const std::string& key, std::int64_t keep_ns = 0) {
    BackupOrder order;
    order.set_key(key);
    order.set_kind(kind);
    order.set_keep_ns(keep_ns);
    order.set_has_existed(kind == BackupOrder::BEGIN &&
                          in_.storage.backup().opened_with() == address_mark(*repository()));
    for (const std::string& line : environment()) order.add_environment(line);
    if (kind == BackupOrder::CLUSTER) {
      order.set_secret_mark(secret_mark());
      order.set_at_ns(run_.volumes_done_ns);
      add_needed_backups(order);
    }
    out_.orders.emplace(in_.leader_node, std::move(order));
    return report_of(key);
  }

  // A volume that no task has used since its restore has its data only in the repository, and gets no new backup.
  void add_needed_backups(BackupOrder& order) const {
    for (const BackupVolume& each : in_.volumes)
      if (const std::string& id = each.state->opening().source().backup(); !id.empty() && !each.state->removing())
        order.add_needed(id);
    for (const VolumeHome& home : in_.storage.volumes())
      if (home.has_restore()) order.add_needed(home.restore().backup());
  }

  bool is_restoring() const {
    const auto is_fetched = [](const VolumeHome& home) { return !home.restore().node_id().empty(); };
    return std::ranges::any_of(in_.storage.volumes(), is_fetched) ||
           std::ranges::any_of(in_.volumes, [](const BackupVolume& each) {
             return !each.state->opening().source().backup().empty() && !each.state->owner().empty();
           });
  }

  void open_repository() {
    if (!is_restoring()) return;
    if (repository())
      out_.repository = environment();
    else
      out_.repository_problem = repository().refusal().text;
  }

  void begin_when_due() {
    const BackupState& last = in_.storage.backup();
    const std::int64_t every = settings::duration_ns(in_.cluster.spec(), settings::kBackupEvery);
    // Times in the log may be ahead of the clock. That delays a run by one period at most.
    run_.ended_at_ns = run_.ended_at_ns == 0 ? in_.now.ns : std::min(run_.ended_at_ns, in_.now.ns);
    run_.next_is_due = false;
    if (every == 0) return;
    auto begun = backup::begin(in_.cluster, last);
    if (!begun) return;
    // A new leader of a cluster that has just changed lets it settle: an upgrade restarts nodes, and turns backups on.
    const std::int64_t settled_ns =
        std::min(in_.cluster.updated_at_ns(), run_.ended_at_ns) + std::min(every, kRetryRunNs);
    const std::int64_t due_ns = last.failure().empty() || run_.has_only_omissions
                                    ? std::max(std::min(last.begun_at_ns(), run_.ended_at_ns) + every, settled_ns)
                                    : std::min(last.ended_at_ns(), run_.ended_at_ns) + std::min(every, kRetryRunNs);
    // This run fails, and so reports the loss without waiting for the schedule.
    const bool has_lost_secret = last.failure().empty() && !in_.secret && in_.secret.refusal().code == Errc::not_found;
    // No node trusts a manager that is restored with an earlier root.
    const bool has_new_root = run_.root != in_.cluster.root_ca_cert_pem();
    if (last.run() != 0 && !has_lost_secret && !has_new_root && !has_come(due_ns)) return;
    run_.next_is_due = true;
    out_.storage_events = std::move(begun->events);
  }

  void end_run(std::string failure, BackupState::Reason reason = BackupState::NO_REASON) {
    out_.storage_events = backup::end(in_.storage, run_.index, std::move(failure), run_.opened_with, reason).events;
  }

  void continue_run() {
    if (!repository()) return end_run(repository().refusal().text);
    if (run_.secret.empty()) run_.secret = secret_mark();
    if (run_.secret != secret_mark()) return end_run("the secret of backup.secret was changed during the backup");
    const std::string of_run = "/" + std::to_string(run_.index) + "/" + run_.secret + "/" + in_.leader_node;
    if (run_.opened_with.empty()) {
      const BackupReport* report = order_on_leader(BackupOrder::BEGIN, "begin" + of_run);
      if (report == nullptr) return;
      if (!report->error().empty()) return end_run(report->error());
      run_.opened_with = address_mark(*repository());
      run_.stored = stored_backup_ids(report->id());
    }
    if (run_.volumes_done_ns == 0) continue_volumes();
    if (run_.volumes_done_ns == 0) return;
    // A failed attempt may have left a snapshot that is newer than the one in the log, which would then be forgotten.
    // A restore takes no lock.
    const std::int64_t keep_ns =
        !run_.attempt_failed && !is_restoring() ? settings::duration_ns(in_.cluster.spec(), settings::kBackupKeep) : 0;
    const BackupReport* report = order_on_leader(BackupOrder::CLUSTER, "cluster" + of_run, keep_ns);
    if (report == nullptr) return;
    run_.has_only_omissions = !run_.attempt_failed && report->error().empty();
    if (report->error().empty())
      return end_run(run_.failure, run_.failure.empty() ? BackupState::NO_REASON : BackupState::PARTS_MISSING);
    end_run(report->error() + (run_.failure.empty() ? "" : "; " + run_.failure), report->reason());
  }

  void continue_volumes() {
    std::vector<const BackupVolume*> open;
    std::vector<backup::Omission> failed;
    for (const BackupVolume& each : in_.volumes) {
      const ClusterVolume& state = *each.state;
      if (state.removing() || state.owner().empty() || run_.skipped.contains(state.id())) continue;
      if (state.backup().run() != run_.index) {
        open.push_back(&each);
        if (snapshot_of_backup_run(state, run_.index) != nullptr) ++busy_;
      } else if (!state.backup().failure().empty()) {
        failed.push_back({"volume " + state.spec().name(), state.backup().failure()});
      }
    }
    bool all_done = continue_plain_volumes(failed);
    for (const BackupVolume* each : open) {
      if (const VolumeSnapshot* snapshot = snapshot_of_backup_run(*each->state, run_.index)) {
        store(*each, *snapshot);
      } else if (is_unchanged(*each)) {
        run_.skipped.insert(each->state->id());
        continue;
      } else {
        request_snapshot(*each);
      }
      all_done = false;
    }
    if (all_done) run_.volumes_done_ns = in_.now.ns;
    run_.attempt_failed = !failed.empty();
    run_.failure = backup::omissions_text(failed);
    if (in_.omitted.empty()) return;
    run_.failure += (failed.empty() ? "" : "; ") + backup::omissions_text(in_.omitted) + "; " + backup::kHowToSkip;
  }

  // A node stores one at a time, because each may need a copy on its disk. Returns whether all are done.
  bool continue_plain_volumes(std::vector<backup::Omission>& failed) {
    std::set<std::string> busy_nodes;
    bool all_done = true;
    std::vector<std::pair<const BackupPlainVolume*, std::string>> open;
    for (const BackupPlainVolume& each : in_.plain) {
      const VolumeHome& home = *each.home;
      std::string key = "plain/" + std::to_string(run_.index) + "/" + home.node_id() + "/" + home.volume();
      if (home.backup().run() != run_.index && !run_.skipped.contains(key))
        open.emplace_back(&each, std::move(key));
      else if (home.backup().run() == run_.index && !home.backup().failure().empty())
        failed.push_back({"volume " + home.volume(), home.backup().failure()});
    }
    std::ranges::stable_partition(open, [this](const auto& each) { return run_.ordered_at_ns.contains(each.second); });
    for (const auto& [each, key] : open) {
      const std::string& node_id = each->home->node_id();
      if (!each->node_ready || each->is_busy) {
        wait_for_plain(*each, key);
      } else if (!busy_nodes.contains(node_id) && std::ssize(busy_nodes) < kVolumesAtOnce) {
        store_plain(*each, key);
        if (!run_.skipped.contains(key)) busy_nodes.insert(node_id);
      }
      all_done = all_done && run_.skipped.contains(key);
    }
    return all_done;
  }

  void wait_for_plain(const BackupPlainVolume& each, const std::string& key) {
    const VolumeHome& home = *each.home;
    const std::string why =
        each.node_ready ? "it is being moved or restored"
                        : "its node " + home.hostname() +
                              " is down or was removed; to give the volume up: skein volume release " + home.volume();
    run_.ordered_at_ns.erase(key);
    if (has_waited(key, why, each.node_ready ? kSnapshotNs : kOwnerDownNs)) end_plain(home).set_failure(why);
  }

  void store_plain(const BackupPlainVolume& each, const std::string& key) {
    const VolumeHome& home = *each.home;
    BackupOrder order;
    order.set_key(key);
    order.set_kind(BackupOrder::PLAIN);
    order.set_volume_id(std::to_string(fnv1a(home.service() + "/" + home.volume())));  // the same after a move
    order.set_volume(home.volume());
    order.set_home_index(volume_homes::index_on_node(in_.storage, home.volume(), home.node_id()));
    order.set_may_be_absent(!each.is_mounted);
    order.set_at_ns(run_.ordered_at_ns.try_emplace(key, in_.now.ns).first->second);
    for (const std::string& line : environment()) order.add_environment(line);
    const std::int64_t at_ns = order.at_ns();
    out_.orders.emplace(home.node_id(), std::move(order));
    const BackupReport* report = report_of(key);
    if (report == nullptr) {
      const std::string why = "its node " + home.hostname() + " has not stored it within 24 hours";
      if (has_waited(key, why, kStoreNs)) end_plain(home).set_failure(why);
    } else if (!report->error().empty()) {
      end_plain(home).set_failure(backup::shortened(report->error()));
    } else if (report->id().empty() && !each.is_mounted) {
      run_.skipped.insert(key);
    } else if (!is_whole_backup_id(report->id())) {
      end_plain(home).set_failure("its node has reported no id of a backup");
    } else {
      VolumeBackup& ended = end_plain(home);
      ended.set_id(report->id());
      ended.set_data_at_ns(at_ns);
    }
  }

  VolumeBackup& end_plain(const VolumeHome& home) {
    PlainBackupEnded& ended =
        *out_.storage_events.emplace_back(event_for(in_.cluster.id())).mutable_plain_backup_ended();
    ended.set_volume(home.volume());
    ended.set_node_id(home.node_id());
    ended.mutable_backup()->set_run(run_.index);
    return *ended.mutable_backup();
  }

  // The owner looks for changes only once in its interval, so a run that a user has asked for does not rely on this.
  // The times of change must be equal; their order means nothing if the owner's clock was set back.
  bool is_unchanged(const BackupVolume& each) const {
    const ClusterVolume& state = *each.state;
    const VolumeBackup& last = state.backup();
    const VolumeReport* report = each.owner_report;
    return run_.is_scheduled && each.owner_ready && report != nullptr && report->epoch() == state.epoch() &&
           report->error().empty() && !state.has_opening() && last.failure().empty() &&
           state.restored_index() < last.run() && run_.stored.contains(last.id().substr(0, kShortBackupIdBytes)) &&
           report->changed_at_ns() != 0 && report->changed_at_ns() == last.changed_at_ns() &&
           last.data_at_ns() <= in_.now.ns;
  }

  // Whether this has been called with `what` for `limit_ns` without a break.
  bool has_waited(const std::string& volume, const std::string& what, std::int64_t limit_ns) {
    Wait& current = run_.waits[volume];
    if (current.what != what || current.since_ns > in_.now.ns) current = Wait{what, in_.now.ns};
    return has_come(current.since_ns + limit_ns);
  }

  void wait(const ClusterVolume& state, const std::string& what, std::int64_t limit_ns) {
    if (has_waited(state.id(), what, limit_ns)) fail(state, what);
  }

  void request_snapshot(const BackupVolume& each) {
    const ClusterVolume& state = *each.state;
    if (!each.owner_ready) return wait(state, "its node " + state.owner_hostname() + " is down", kOwnerDownNs);
    if (const VolumeReport* report = each.owner_report;
        state.has_opening() && report != nullptr && report->epoch() == state.epoch() && !report->error().empty())
      return fail(state, "its node " + state.owner_hostname() + " cannot open it: " + report->error());
    if (state.has_opening() || (state.has_move() && state.move().phase() != VolumeMove::COPYING))
      return wait(state, "it is being moved, restored or created", kSnapshotNs);
    if (each.owner_report == nullptr)
      return wait(state, "its node " + state.owner_hostname() + " does not report on it", kSnapshotNs);
    run_.waits.erase(state.id());
    if (busy_ >= kVolumesAtOnce || drop_leftovers(state)) return;
    if (state.snapshots_size() >= volume::kSnapshotsMax) return fail(state, "it has too many snapshots; remove some");
    ++busy_;
    add_event(state) = volume::snapshot_request(state, VolumeSnapshot::BACKUP, run_.index);
  }

  void store(const BackupVolume& each, const VolumeSnapshot& snapshot) {
    const ClusterVolume& state = *each.state;
    // The new owner takes another one.
    if (snapshot.epoch() != state.epoch()) return drop_snapshots(state, {snapshot.number()});
    const std::string node = "its node " + snapshot.hostname();
    if (snapshot.at_ns() != 0) {
      const std::string key = "volume/" + state.id() + "/" + volume::snapshot_name(snapshot);
      order_volume(state, snapshot, key);
      if (const BackupReport* report = report_of(key)) return take_report(each, snapshot, *report);
    } else if (each.owner_report != nullptr && each.owner_report->failed_snapshot() == snapshot.number()) {
      return fail(state, "no snapshot can be taken: " + each.owner_report->error());
    }
    if (!each.owner_ready) return wait(state, node + " is down", kOwnerDownNs);
    if (snapshot.at_ns() == 0) return wait(state, node + " has taken no snapshot within 5 minutes", kSnapshotNs);
    wait(state, node + " has not stored it within 24 hours", kStoreNs);
  }

  void order_volume(const ClusterVolume& state, const VolumeSnapshot& snapshot, const std::string& key) {
    BackupOrder order;
    order.set_key(key);
    order.set_kind(BackupOrder::VOLUME);
    order.set_volume_id(state.id());
    order.set_volume(state.spec().name());
    order.set_snapshot(volume::snapshot_name(snapshot));
    order.set_at_ns(snapshot.asked_at_ns());
    for (const std::string& line : environment()) order.add_environment(line);
    out_.orders.emplace(snapshot.node_id(), std::move(order));
  }

  void take_report(const BackupVolume& each, const VolumeSnapshot& snapshot, const BackupReport& report) {
    const ClusterVolume& state = *each.state;
    if (!report.error().empty()) return fail(state, report.error());
    if (!is_whole_backup_id(report.id())) return fail(state, "its node has reported no id of a backup");
    VolumeBackup& ended = *add_event(state).mutable_volume_backup_ended()->mutable_backup();
    ended.set_run(run_.index);
    ended.set_id(report.id());
    ended.set_data_at_ns(snapshot.at_ns());
    ended.set_changed_at_ns(content_changed_at_ns(snapshot, each.owner_report));
    drop_snapshots(state, {snapshot.number()});
  }

  void fail(const ClusterVolume& state, const std::string& why) {
    VolumeBackup& ended = *add_event(state).mutable_volume_backup_ended()->mutable_backup();
    ended.set_run(run_.index);
    ended.set_failure(backup::shortened(why));
    if (const VolumeSnapshot* snapshot = snapshot_of_backup_run(state, run_.index))
      drop_snapshots(state, {snapshot->number()}, snapshot->at_ns() == 0 ? backup::shortened(why) : "");
  }

  // Of runs that have ended. Returns whether the volume has events in this plan.
  bool drop_leftovers(const ClusterVolume& state) {
    if (out_.volume_events.contains(state.id())) return true;
    if (state.removing()) return false;
    const bool may_be_in_use = backup::is_running(in_.storage.backup()) && state.backup().run() != run_.index;
    std::vector<std::uint64_t> numbers;
    for (const VolumeSnapshot& snapshot : state.snapshots())
      if (snapshot.kind() == VolumeSnapshot::BACKUP && !(may_be_in_use && snapshot.index() > run_.index))
        numbers.push_back(snapshot.number());
    if (!numbers.empty()) drop_snapshots(state, numbers);
    return !numbers.empty();
  }

  void drop_snapshots(const ClusterVolume& state, const std::vector<std::uint64_t>& numbers,
                      const std::string& failure = {}) {
    VolumeSnapshotsDropped& dropped = *add_event(state).mutable_volume_snapshots_dropped();
    for (const std::uint64_t number : numbers) dropped.add_numbers(number);
    dropped.set_failure(failure);
  }

  Event& add_event(const ClusterVolume& state) {
    return out_.volume_events[state.id()].emplace_back(event_for(state.id()));
  }

  Run& run_;
  const BackupInput& in_;
  BackupPlan out_;
  std::optional<Result<backup::Repository>> repository_;  // read at its first use
  int busy_ = 0;                                          // volumes that have a snapshot for this run
};

BackupPlan BackupPlanner::plan(const BackupInput& input) { return Pass{*this, input}.make(); }

}  // namespace skein::plan
