// VolumePlanner: what it is told, and which volumes that concerns.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "actors/plan/node/cluster_time.h"
#include "actors/plan/service/slots.h"
#include "actors/plan/volume/planner.h"
#include "events/base/text_encoding.h"
#include "events/domain/local_moves.h"
#include "events/domain/plain_backups.h"
#include "events/domain/reasons.h"
#include "events/domain/settings.h"
#include "events/domain/stamp.h"
#include "events/views/event_targets.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kFirstMoveRetry_ns = 5 * kSecondNs;
constexpr std::size_t kReportedTextBytesMax = 1024, kReportBytesMax = 64 * 1024;
constexpr int kMoveRetryDoublingsMax = 7;
constexpr std::int64_t kPauseAfterRefusal_ns = 2 * kSecondNs;

// Sums and differences of these do not overflow.
std::int64_t plausible_time(std::int64_t ns) {
  constexpr std::int64_t kYear_ns = 366 * 24 * volume::kHourNs;
  return std::clamp(ns, -10 * kYear_ns, 100 * kYear_ns);
}

bool is_on_draining_node(const VolumeFacts& facts, const std::string& name) {
  if (facts.draining.empty()) return false;
  const auto is_draining = [&](const VolumeHome* home) { return facts.draining.contains(home->node_id()); };
  if (std::ranges::any_of(volume_homes::of_volume(*facts.storage, name), is_draining)) return true;
  const auto users = facts.users.find(name);
  if (users == facts.users.end()) return false;
  if (users->second.size() > facts.draining.size())
    return std::ranges::any_of(facts.draining, [&](const std::string& node) {
      return facts.user_nodes.contains({name, node});
    });
  return std::ranges::any_of(users->second,
                             [&](const auto& user) { return facts.draining.contains(user.second.task->node_id()); });
}

// A report that was delayed makes the node's clock seem behind, so the smallest offset counts until the clock steps.
void follow_clocks(const VolumeReports& reports, std::int64_t now_ns, VolumeNodeFacts& node) {
  const std::int64_t wall_offset_ns = now_ns - plausible_time(reports.wall_ns());
  const bool is_wrong = reports.wall_ns() != 0 && std::abs(wall_offset_ns) > kClockTolerance_ns;
  node.wall_offset_ns = is_wrong ? wall_offset_ns : 0;
  const std::int64_t offset_ns = now_ns - plausible_time(reports.steady_ns());
  if (reports.complete() || offset_ns < node.steady_offset_ns || offset_ns - kClockTolerance_ns > node.steady_offset_ns)
    node.steady_offset_ns = offset_ns;
}

// Workers are not trusted, and their texts reach the log.
VolumeReports bounded_reports(VolumeReports reports) {
  const auto cut = [](std::string* text) { *text = bounded_text(*text, kReportedTextBytesMax); };
  const auto keep_small = [](auto& list, std::size_t count_max) {
    const auto is_large = [](const auto& each) { return each.ByteSizeLong() > kReportBytesMax; };
    list.erase(std::remove_if(list.begin(), list.end(), is_large), list.end());
    if (static_cast<std::size_t>(list.size()) > count_max)
      list.erase(list.begin() + static_cast<int>(count_max), list.end());
  };
  for (VolumeReport& report : *reports.mutable_volumes()) {
    for (std::string* text : {report.mutable_error(), report.mutable_move()->mutable_error(),
                              report.mutable_move()->mutable_snapshot(), report.mutable_opened_from()->mutable_name()})
      cut(text);
    for (VolumeCopyStatus& copy : *report.mutable_copies()) {
      cut(copy.mutable_error());
      copy.set_data_at_ns(plausible_time(copy.data_at_ns()));
    }
    report.set_data_at_ns(plausible_time(report.data_at_ns()));
    if (!report.has_gap()) continue;
    report.mutable_gap()->set_from_ns(plausible_time(report.gap().from_ns()));
    report.mutable_gap()->set_until_ns(plausible_time(report.gap().until_ns()));
  }
  for (MoveReport& report : *reports.mutable_local_moves()) cut(report.mutable_error());
  for (BackupReport& report : *reports.mutable_backups()) cut(report.mutable_error());
  keep_small(*reports.mutable_volumes(), 2 * volume::kVolumesMax);
  keep_small(*reports.mutable_local_moves(), volume::kVolumesMax);
  keep_small(*reports.mutable_backups(), volume::kVolumesMax);
  return reports;
}

}  // namespace

// Volumes that are mounted together wait for each other.
void VolumePlanner::touch(const std::string& name) {
  if (facts_.volumes.contains(name) || facts_.demands.contains(name)) changed_.insert(name);
  local_changed_ = local_changed_ || !facts_.storage->local_moves().empty() || is_on_draining_node(facts_, name);
  backup_changed_ =
      backup_changed_ || (knows_secret_ && plain_backups::restore_of(*facts_.storage, name, {}) != nullptr);
  if (facts_.volumes.empty()) return;
  for (const std::string& other : facts_.companions(name)) {
    if (facts_.volumes.contains(other)) changed_.insert(other);
    local_changed_ = local_changed_ || (facts_.volumes.contains(name) && !facts_.volumes.contains(other));
  }
}

void VolumePlanner::touch_all() {
  for (const auto& [name, volume] : facts_.volumes) changed_.insert(name);
  local_changed_ = local_changed_ || !facts_.draining.empty() || !facts_.storage->local_moves().empty();
  backup_changed_ = backup_changed_ || knows_secret_;
}

void VolumePlanner::note_failure(const std::string& name, const VolumeMove& move, const std::string& failure,
                                 std::int64_t now_ns) {
  VolumeMemory& memory = facts_.memory[name];
  memory.failure = failure;
  memory.failed_node = move.to();
  memory.failed_index = facts_.volume(name) != nullptr ? facts_.volume(name)->revision() : facts_.storage->revision();
  memory.retry_at_ns = now_ns + (kFirstMoveRetry_ns << std::min(memory.failures++, kMoveRetryDoublingsMax));
}

void VolumePlanner::note_local_moves(const Storage& before) {
  for (const VolumeMove& move : before.local_moves()) {
    const VolumeMove* now = local_moves::find(*facts_.storage, move.volume());
    if (move.phase() == VolumeMove::CLEANING) continue;
    if (now != nullptr && now->phase() == VolumeMove::CLEANING) {
      facts_.memory[move.volume()] = {};
      facts_.memory[move.volume()].opened_index = facts_.storage->revision();
    } else if (now == nullptr) {
      const std::string known = facts_.remembered(move.volume()).failure;
      note_failure(move.volume(), move, known.empty() ? "it was cancelled" : known, facts_.storage->updated_at_ns());
    }
  }
}

void VolumePlanner::set_cluster(ClusterPtr cluster) {
  facts_.cluster = std::move(cluster);
  touch_all();
}

void VolumePlanner::set_storage(StoragePtr storage) {
  const StoragePtr before = std::exchange(facts_.storage, std::move(storage));
  note_local_moves(*before);
  local_changed_ = local_changed_ || !before->local_moves().empty();
  touch_all();
}

void VolumePlanner::set_volume(const ClusterVolumePtr& volume, bool removed, std::int64_t now_ns) {
  if (facts_.began_ns == 0) facts_.began_ns = now_ns;
  const std::string& name = volume->spec().name();
  const ClusterVolumePtr before = std::exchange(facts_.volumes[name], volume);
  names_[volume->id()] = name;
  facts_.opening_from_snapshot.erase(name);
  if (!removed && !volume->opening().source().snapshot().empty()) facts_.opening_from_snapshot.insert(name);
  facts_.plain.driver_has(name, !removed, !volume->has_opening());
  if (before && before->has_move() && !volume->has_move() && before->epoch() == volume->epoch()) {
    note_failure(name, before->move(), volume->move_failure(), now_ns);
    facts_.memory[name].failed_by_companion = reasons::of_last_move(*volume) == VolumeMoveFailed::COMPANION_STAYS;
  }
  if (!before || before->epoch() != volume->epoch()) {
    VolumeMemory& memory = facts_.memory[name];
    memory.passed_version = std::exchange(memory, {}).passed_version;
  }
  const bool has_begun_or_opened =
      before && (before->epoch() != volume->epoch() || (before->has_opening() && !volume->has_opening()));
  if (has_begun_or_opened && volume->epoch() > 1) {
    facts_.memory[name].opened_index = volume->revision();
    facts_.memory[name].opened_at_ns = volume->updated_at_ns();
  }
  stacks_changed_ = stacks_changed_ || !before || removed || before->spec_index() != volume->spec_index();
  backup_changed_ = backup_changed_ || knows_secret_;
  touch(name);
  if (const auto source = names_.find(before ? before->opening().source().volume_id() : ""); source != names_.end())
    touch(source->second);
  if (!removed) return;
  facts_.volumes.erase(name);
  facts_.memory.erase(name);
  names_.erase(volume->id());
}

void VolumePlanner::set_service(const ServicePtr& service, bool removed) {
  VolumeFacts::KnownService& known = facts_.services[service->id()];
  const bool has_same_spec = known.service && known.service->spec_version() == service->spec_version();
  known.service = service;
  if (has_same_spec && !removed) return;
  for (const std::string& name : known.spec ? volume_names_of(known.spec->spec()) : std::set<std::string>{}) {
    touch(name);
    if (facts_.mounted_by[name].erase(service->id()); facts_.mounted_by[name].empty()) facts_.mounted_by.erase(name);
    stacks_changed_ = true;
  }
  if (known.spec) count_companions(known.spec->spec(), -1, facts_);
  if (removed) return void(facts_.services.erase(service->id()));
  known.spec_at_ns = service->revision() == service->spec_version() ? service->updated_at_ns()
                                                                    : service->update_status().started_at_ns();
  known.spec.reset();
  const std::set<std::string> names = volume_names_of(service->spec());
  if (names.empty()) return;
  auto spec = std::make_shared<SpecVersion>();
  spec->set_service_id(service->id());
  spec->set_version(service->spec_version());
  *spec->mutable_spec() = service->spec();
  *spec->mutable_endpoint() = service->endpoint();
  known.spec = std::move(spec);
  count_companions(service->spec(), 1, facts_);
  for (const std::string& name : names) facts_.mounted_by[name].insert(service->id());
  for (const std::string& name : names) touch(name);
  stacks_changed_ = true;
}

void VolumePlanner::set_task(const TaskPtr& task, const SpecPtr& spec, bool removed) {
  const bool is_over = removed || ended(*task);
  if (is_over || !wanted(*task)) stopping_.erase(task->id());
  if (!spec || spec->spec().task().container().mounts().empty()) return;
  for (const volume::Mounted& each : volume::mounted_by(spec->spec(), task->slot())) {
    auto& users = facts_.users[each.name];
    if (const auto before = users.find(task->id()); before != users.end())
      facts_.user_nodes.extract({each.name, before->second.task->node_id()});
    if (!is_over) facts_.user_nodes.emplace(each.name, task->node_id());
    users[task->id()] = {task, spec};
    if (is_over) users.erase(task->id());
    if (users.empty()) facts_.users.erase(each.name);
    touch(each.name);
  }
}

void VolumePlanner::set_task_of_earlier_term(const TaskPtr& task, const SpecPtr& spec) {
  set_task(task, spec, false);
  if (!spec || task->node_id().empty() || task->status().state() < TASK_ASSIGNED) return;
  index_stacks();
  const auto volumes = facts_.of_stack.find(std::string{stack_in(spec->spec().labels())});
  if (volumes == facts_.of_stack.end()) return;
  for (const std::string& name : volumes->second) {
    std::uint64_t& passed = facts_.memory[name].passed_version;
    passed = std::max(passed, task->spec_version());
  }
}

void VolumePlanner::set_node(const std::string& id) {
  const Node* node = facts_.placer.node(id);
  facts_.draining.erase(id);
  facts_.unheard.erase(id);
  if (node != nullptr && node->spec().availability() == NodeSpec::DRAIN) facts_.draining.insert(id);
  if (facts_.is_ready(id) && !facts_.nodes.contains(id)) facts_.unheard.insert(id);
  if (node == nullptr) {
    if (facts_.nodes.contains(id)) facts_.drop_reports(id);
    facts_.nodes.erase(id);
    sent_.erase(id);
  }
  touch_all();
}

void VolumePlanner::node_keeps(const std::string& id, bool keeps) {
  const auto [node, is_new] = facts_.nodes.try_emplace(id);
  if (std::exchange(node->second.keeps, keeps) != keeps || is_new) set_node(id);
}

void VolumePlanner::reported(const std::string& id, const VolumeReports& said, std::int64_t now_ns) {
  const VolumeReports reports = bounded_reports(said);
  const auto found = facts_.nodes.find(id);
  if (found == facts_.nodes.end()) return;
  VolumeNodeFacts& node = found->second;
  const auto touch_id = [this](const std::string& volume_id) {
    if (const auto name = names_.find(volume_id); name != names_.end()) touch(name->second);
  };
  follow_clocks(reports, now_ns, node);
  if (reports.complete()) {
    for (const std::string& volume_id : facts_.drop_reports(id)) touch_id(volume_id);
    node.reported = true;
    sent_.erase(id);
    resend_.insert(id);
  }
  for (const VolumeReport& report : reports.volumes()) {
    const bool is_too_many = node.volumes.size() >= 2 * volume::kVolumesMax && !names_.contains(report.volume_id());
    if (report.gone() || is_too_many)
      facts_.drop_report(id, report.volume_id());
    else
      facts_.set_report(id, report);
    touch_id(report.volume_id());
  }
  for (const VolumeMove& move : facts_.storage->local_moves())
    if (move.from() == id || move.to() == id) touch(move.volume());
  node.local_moves.assign(reports.local_moves().begin(), reports.local_moves().end());
  node.backups.assign(reports.backups().begin(), reports.backups().end());
  const BackupState& backup = facts_.storage->backup();
  backup_changed_ = backup_changed_ || (backup.run() != 0 && backup.ended_at_ns() == 0) || !reports.backups().empty();
}

void VolumePlanner::set_stack(const std::string& volume, std::vector<WaitingTask> tasks, std::uint64_t index) {
  if (!facts_.volumes.contains(volume)) return;
  facts_.memory[volume].stack_tasks = std::move(tasks);
  facts_.memory[volume].stack_index = index;
  changed_.insert(volume);
}

void VolumePlanner::set_secret(Result<Payload> secret) {
  secret_ = std::move(secret);
  knows_secret_ = backup_changed_ = true;
}

void VolumePlanner::set_log_kind(std::uint32_t level, bool is_drill) {
  facts_.logs_plain_backups = level >= plain_backups::kLevel;
  facts_.is_drill = is_drill;
}

void VolumePlanner::answered(const std::string& name, const std::string& failure, std::int64_t now_ns) {
  proposing_.erase(name);
  for (auto& [each, memory] : facts_.memory)
    if (name.empty() ? !facts_.volumes.contains(each) : each == name) memory.heading_for.clear();
  if (!failure.empty()) refused_until_[name] = now_ns + kPauseAfterRefusal_ns;
  if (!failure.empty() && !name.empty() && !facts_.volumes.contains(name)) facts_.memory[name].failure = failure;
  name.empty() ? void(local_changed_ = true) : void(changed_.insert(name));
  backup_changed_ = backup_changed_ || knows_secret_;
}

}  // namespace skein::plan
