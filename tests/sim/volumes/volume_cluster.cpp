#include "tests/sim/volumes/volume_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "events/domain/volume.h"

namespace skein::sim {
namespace {

using namespace std::chrono_literals;
constexpr std::int64_t kRowEveryNs = 50'000'000;
// A daemon that starts needs this long to learn that it has no lease.
constexpr std::int64_t kUnguardedNs = std::chrono::nanoseconds{4 * VolumeCluster::kPeriod}.count();

std::string short_name(const VolumeMachine& machine) { return machine.host.id().substr(0, 5); }

}  // namespace

VolumeCluster::VolumeCluster(Plan plan)
    : swarm{{.seed = plan.seed,
             .any_order = plan.seed % 2 == 0,
             .prepare =
                 [this](test::TestHost& host) { machines.push_back(std::make_unique<VolumeMachine>(world, host)); }}},
      world{swarm.net, plan.seed},
      plan_{plan} {
  swarm.found(3);
  for (int i = 0; i < 2; ++i) swarm.join(swarm.add(), WORKER);
  began_ns_ = swarm.true_time().ns;
  pass(1s);
  deploy("db", "data", "skein");
  deploy("app", "files", "");
}

VolumeCluster::~VolumeCluster() {
  for (const auto& one : machines) one->kill_daemon();
}

void VolumeCluster::deploy(const std::string& service, const std::string& volume_name, const std::string& driver) {
  Command command = test::create_service(service);
  ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_restart()->set_delay_ns(500'000'000);
  if (plan_.on_workers) spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
  if (plan_.starts_first && !driver.empty()) spec.mutable_update()->set_order(UpdateConfig::START_FIRST);
  Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
  mount.set_type(Mount::VOLUME);
  mount.set_source(volume_name);
  mount.set_target("/data");
  mount.set_volume_driver(driver);
  mount.set_has_volume_options(!driver.empty());
  std::map<std::string, std::string> options{{"copies", std::to_string(plan_.copies)},
                                             {"failover", fmt::format("{}s", 15 * kPeriod / 1s)},
                                             {"interval", fmt::format("{}s", kInterval / 1s)}};
  if (plan_.accepts_loss) options["max-loss"] = "5m";
  for (const auto& [key, value] : options) {
    if (driver.empty()) break;
    Label& option = *mount.add_volume_options();
    option.set_key(key);
    option.set_value(value);
  }
  const Outcome outcome = give(command);
  CHECK(outcome.code() == 0, outcome.text());
}

// ---- time, and the client ------------------------------------------------------------------------------------------

void VolumeCluster::pass(Time time) {
  for (; time.count() > 0; time -= 1ms) {
    world.now_ns = swarm.true_time().ns + std::chrono::nanoseconds{1ms}.count();
    swarm.pass(1ms);
    while (!world.due.empty() && world.due.begin()->first <= world.now_ns)
      world.due.extract(world.due.begin()).mapped()();
    if (std::exchange(world.has_shut_down, false)) apply_cuts();
    if (world.now_ns < next_row_ns_) continue;
    next_row_ns_ = world.now_ns + kRowEveryNs;
    if (client_writes) write_rows();
  }
}

bool VolumeCluster::pass_until(const std::function<bool()>& so, Time at_most) {
  for (; at_most.count() > 0 && !so(); at_most -= 100ms) pass(100ms);
  return so();
}

void VolumeCluster::write_rows() {
  for (const auto& one : machines) {
    std::set<std::string> written;
    for (const auto& [task, use] : one->uses) {
      if (!one->runs(task) || use.is_frozen) continue;
      if (!written.insert(use.volume).second)
        violate("two containers write to " + use.volume + " on " + short_name(*one));
      write_row(*one, use);
    }
  }
}

void VolumeCluster::write_row(VolumeMachine& to, const VolumeMachine::Use& use) {
  std::int64_t& pause_ns = longest_pause_ns[use.volume];
  if (const std::int64_t last_ns = std::exchange(written_ns_[use.volume], world.now_ns); last_ns != 0)
    pause_ns = std::max(pause_ns, world.now_ns - last_ns);
  if (use.is_plain) {
    VolumeRows& there = to.plain[use.volume];
    if (there.size() != plain_rows_) violate("the plain volume lacks rows on " + short_name(to));
    there.push_back(plain_rows_++);
    return;
  }
  VolumeMachine::Pool* const pool = to.pool_named(use.volume);
  if (pool == nullptr || pool->live_epoch != use.epoch) return violate("the data of a running container was replaced");
  if (use.epoch < written_epoch_) {
    const auto may_have_passed = [](const test::Told& told) {
      return !*told || (*told)->code() == 0 || (*told)->code() == static_cast<std::uint32_t>(Errc::outcome_unknown);
    };
    if (std::ranges::none_of(forced, may_have_passed) && to.host.up() &&
        world.now_ns - to.daemon_since_ns > kUnguardedNs)
      violate(
          fmt::format("two writers: {} writes in epoch {}, after epoch {}", short_name(to), use.epoch, written_epoch_));
    ++counts["rows of a former owner"];
  }
  written_epoch_ = std::max(written_epoch_, use.epoch);
  pool->live.push_back(static_cast<std::uint32_t>(rows.size()));
  rows.push_back({world.now_ns, use.epoch});
}

VolumeMachine* VolumeCluster::writer(const std::string& volume_name) {
  for (const auto& one : machines)
    for (const auto& [task, use] : one->uses)
      if (use.volume == volume_name && one->runs(task) && !use.is_frozen) return one.get();
  return nullptr;
}

// ---- the operator --------------------------------------------------------------------------------------------------

VolumeMachine* VolumeCluster::leader() {
  test::TestHost* const host = swarm.leader();
  return host == nullptr ? nullptr : &machine(host->id());
}

void VolumeCluster::submit(Command command) {
  if (test::TestHost* const host = swarm.leader()) swarm.submit(*host, std::move(command));
}

Outcome VolumeCluster::give(Command command) {
  CHECK(pass_until([&] { return swarm.leader() != nullptr; }, 60s), "no manager leads");
  const test::Told told = swarm.submit(*swarm.leader(), std::move(command));
  CHECK(pass_until([&] { return told->has_value(); }, 60s), "a command is not answered");
  return **told;
}

void VolumeCluster::set_availability(const VolumeMachine& machine, NodeSpec::Availability availability) {
  const NodePtr node = view().node(machine.host.id());
  if (node->spec().availability() == availability) return;
  Command command;
  command.mutable_update_node()->set_node_id(node->id());
  command.mutable_update_node()->set_expected_revision(node->revision());
  *command.mutable_update_node()->mutable_spec() = node->spec();
  command.mutable_update_node()->mutable_spec()->set_availability(availability);
  submit(command);
}

void VolumeCluster::update(const std::string& service) {
  const ServicePtr now = view().service_named(service);
  Command command;
  command.mutable_update_service()->set_service_id(now->id());
  command.mutable_update_service()->set_expected_revision(now->revision());
  ServiceSpec& spec = *command.mutable_update_service()->mutable_spec() = now->spec();
  spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
  submit(command);
}

// ---- faults --------------------------------------------------------------------------------------------------------

void VolumeCluster::apply_cuts() {
  swarm.net.mend();
  for (const auto& [from, to] : cuts_) swarm.net.cut_link(from, to);
  for (const auto& one : machines)
    if (!one->is_on) swarm.net.cut_off(one->host.id());
}

void VolumeCluster::cut(const VolumeMachine& from, const VolumeMachine& to) {
  cuts_.emplace(from.host.id(), to.host.id());
  apply_cuts();
}

void VolumeCluster::cut_off(const VolumeMachine& machine) {
  for (const auto& other : machines) {
    cut(machine, *other);
    cut(*other, machine);
  }
}

void VolumeCluster::mend_network() {
  cuts_.clear();
  apply_cuts();
}

void VolumeCluster::power_off(VolumeMachine& machine) {
  machine.power_off();
  apply_cuts();
}

void VolumeCluster::start(VolumeMachine& machine) {
  machine.start_daemon();
  apply_cuts();
}

std::string VolumeCluster::add_unlisted_snapshot(VolumeMachine& machine, std::uint64_t number) {
  HeldSnapshot held;
  held.set_name(fmt::format("s{}-1-abc", number));
  held.set_number(number);
  held.set_epoch(1);
  held.set_at_ns(began_ns_);
  held.set_is_protected(true);
  unlisted_.insert(held.name());
  const std::string id = volume().id();
  machine.kill_daemon();
  machine.pools.try_emplace(id, VolumeMachine::Pool{{id, "data"}}).first->second.add({held, {}});
  start(machine);
  return held.name();
}

void VolumeCluster::heal() {
  note("healing");
  world.failing_percent = 0;
  mend_network();
  for (const auto& one : machines) start(*one);
  const auto all_are_active = [&] {
    for (const auto& one : machines) set_availability(*one, NodeSpec::ACTIVE);
    pass(1s);
    return std::ranges::all_of(view().nodes(),
                               [](const NodePtr& node) { return node->spec().availability() == NodeSpec::ACTIVE; });
  };
  pass(3s);
  pass_until(all_are_active, 5s);
}

// ---- the log -------------------------------------------------------------------------------------------------------

const View& VolumeCluster::view() {
  test::TestHost* const host = swarm.leader();
  if (host == nullptr) return view_;
  LogIndex committed;
  host->read([&](const View& folded) { committed = folded.index(); });
  while (view_.index() < committed) {
    const Result<std::vector<RecordPtr>> records = host->log->read(next(view_.index()), {1, 1 << 20});
    CHECK(records && !records->empty());
    view_.apply(*records->front());
    for (const Event& event : records->front()->events()) follow(event);
  }
  return view_;
}

void VolumeCluster::follow(const Event& event) {
  const std::string kind = Event::descriptor()->FindFieldByNumber(event.body_case())->name();
  static const bool is_loud = std::getenv("SKEIN_LOUD") != nullptr;
  if (is_loud || kind.starts_with("volume_") || kind.starts_with("local_move"))
    story_.push_back(fmt::format("{:8.3f}   {}", static_cast<double>(view_.time().ns - began_ns_) / 1e9,
                                 event.ShortDebugString().substr(0, 400)));
  if (event.has_volume_owner_changed()) logged_epoch_ = event.volume_owner_changed().epoch();
  if (event.has_volume_opened()) {
    openings[logged_epoch_] = event.volume_opened();
    ++counts[VolumeOpening::Reason_Name(event.volume_opened().reason())];
    if (event.volume_opened().loses_nothing()) ++counts["failovers without a loss"];
    const bool may_lose =
        event.volume_opened().reason() == VolumeOpening::FAILED_OVER && !event.volume_opened().loses_nothing();
    if (may_lose && !plan_.accepts_loss && forced.empty()) violate("a failover loses what nobody has accepted");
    if (may_lose && !std::ranges::contains(view_.problems(), "data-lost", &Problem::code))
      violate("a failover loses data, and no problem says so");
  }
  if (event.has_local_move_advanced() && event.local_move_advanced().phase() == VolumeMove::CLEANING)
    ++counts["plain moves"];
  if (event.volume_snapshots_dropped().failure() == "no node has the data") ++counts["snapshots missing"];
  check_snapshot_before_update(event);
  check_found_snapshot(event);
}

// Only a snapshot that this log has never listed as taken may be found.
void VolumeCluster::check_found_snapshot(const Event& event) {
  const VolumeSnapshot& requested = event.volume_snapshot_requested().snapshot();
  if (requested.at_ns() != 0) {
    if (!taken_.insert(requested.name()).second) violate("snapshot " + requested.name() + " is listed a second time");
    ++counts["snapshots found"];
  }
  if (!event.has_volume_snapshot_taken()) return;
  const ClusterVolume& now = *view_.objects(Aggregate::volume).front().as<ClusterVolume>();
  if (const VolumeSnapshot* snapshot = volume::find_snapshot(now, event.volume_snapshot_taken().number()))
    taken_.insert(snapshot->name());
}

void VolumeCluster::check_snapshot_before_update(const Event& event) {
  const VolumeOpening::Reason reason = event.volume_opened().reason();
  const std::string& failure = event.volume_snapshots_dropped().failure();
  if ((event.has_volume_opened() && (reason == VolumeOpening::CREATED || reason == VolumeOpening::RESTORED)) ||
      (!failure.empty() && !failure.starts_with("its node ")))
    saved_before_ = view_.index().value();
  if (event.has_volume_snapshot_taken())
    for (const VolumeSnapshot& each : view_.objects(Aggregate::volume).front().as<ClusterVolume>()->snapshots())
      if (each.kind() == VolumeSnapshot::UPDATE && each.at_ns() != 0)
        saved_before_ = std::max(saved_before_, each.index());
  const TaskPtr task = event.has_task_observed() ? view_.task(event.id()) : nullptr;
  if (task && task->status().state() == TASK_RUNNING && task->service_id() == view_.service_named("db")->id() &&
      task->spec_version() > saved_before_)
    violate("an update runs without a snapshot");
}

ClusterVolume VolumeCluster::volume() {
  const std::vector<Object> all = view().objects(Aggregate::volume);
  return all.empty() ? ClusterVolume{} : *all.front().as<ClusterVolume>();
}

bool VolumeCluster::has_standbys() {
  const ClusterVolume now = volume();
  const auto is_standby = [](const VolumeCopy& copy) { return copy.standby_index() != 0; };
  return now.copies_size() == plan_.copies - 1 && std::ranges::all_of(now.copies(), is_standby);
}

void VolumeCluster::note(const std::string& what) {
  view();
  story_.push_back(fmt::format("{:8.3f} {}", static_cast<double>(world.now_ns - began_ns_) / 1e9, what));
}

std::string VolumeCluster::story() const { return fmt::format("{}", fmt::join(story_, "\n")); }

// ---- checks --------------------------------------------------------------------------------------------------------

void VolumeCluster::violate(const std::string& rule) {
  if (!violation.empty()) return;
  violation = rule;
  note("VIOLATED: " + rule);
}

std::string VolumeCluster::unsettled() {
  const ClusterVolume now = volume();
  if (now.owner().empty() || now.has_opening() || now.has_move()) return "the volume is not open, or moves";
  if (!view().storage()->local_moves().empty()) return "the plain volume moves";
  if (writer("data") != &machine(now.owner())) return "nothing writes on the owner";
  if (writer("files") == nullptr) return "nothing writes to the plain volume";
  if (!has_standbys()) return "standbys are missing";
  for (const VolumeSnapshot& snapshot : now.snapshots())
    if (snapshot.at_ns() == 0) return "a snapshot is not taken";
  std::size_t containers = 0;
  for (const auto& one : machines) {
    containers += one->uses.size();
    const VolumeMachine::Pool* const pool = one->pool_named("data");
    if (pool == nullptr) continue;
    const std::string& id = one->host.id();
    if (pool->live_epoch != (id == now.owner() ? now.epoch() : 0)) return short_name(*one) + " has old writable data";
    if (std::ssize(pool->snapshots) > now.snapshots_size() + 4) return short_name(*one) + " has too many snapshots";
    const bool has_left_behind = std::ranges::count(now.snapshots(), id, &VolumeSnapshot::node_id) > 0;
    const bool has_more = std::ranges::any_of(now.snapshots(), [&](const VolumeSnapshot& each) {
      return volume::is_protected(each) && pool->find(each.name()) != nullptr &&
             machine(now.owner()).pool_named("data")->find(each.name()) == nullptr;
    });
    if (id != now.owner() && volume::find_copy(now, id) == nullptr && !has_left_behind && !has_more)
      return short_name(*one) + " has a pool without a use";
  }
  return containers == 2 ? "" : "too many containers run";
}

bool VolumeCluster::settle(Time at_most) {
  if (pass_until([&] { return unsettled().empty(); }, at_most)) return true;
  Command command;
  command.mutable_read_volume_status();
  note(give(command).ShortDebugString());
  note(volume().ShortDebugString());
  for (const TaskPtr& task : view().tasks_on_node({})) note(task->status().ShortDebugString());
  violate("no convergence: " + unsettled());
  return false;
}

void VolumeCluster::check_rows() {
  const ClusterVolume now = volume();
  const VolumeRows& live = machine(now.owner()).pool_named("data")->live;
  if (std::ranges::adjacent_find(live, std::greater_equal{}) != live.end()) violate("rows are out of order");
  for (const std::string& name : unlisted_)
    if (!taken_.contains(name)) violate("snapshot " + name + " of another log was not found");
  std::set<std::uint32_t> left_behind, before_restore;
  for (const VolumeSnapshot& logged : now.snapshots()) {
    const bool is_left = logged.kind() == VolumeSnapshot::LEFT_BEHIND;
    const VolumeMachine::Pool* const pool = machine(is_left ? logged.node_id() : now.owner()).pool_named("data");
    const VolumeMachine::Snapshot* const held = pool != nullptr ? pool->find(volume::snapshot_name(logged)) : nullptr;
    // A failover leaves behind the snapshots that were not yet copied.
    bool is_anywhere = false;
    for (const auto& one : machines) {
      const VolumeMachine::Pool* const any = one->pool_named("data");
      const VolumeMachine::Snapshot* const found = any != nullptr ? any->find(volume::snapshot_name(logged)) : nullptr;
      is_anywhere = is_anywhere || found != nullptr;
      if (found != nullptr && volume::ends_epoch(logged))
        (is_left ? left_behind : before_restore).insert(found->rows.begin(), found->rows.end());
    }
    if (volume::is_protected(logged) && !is_anywhere) violate(fmt::format("no node has snapshot {}", logged.number()));
    if (held == nullptr && (is_left || counts["FAILED_OVER"] == 0))
      violate(fmt::format("snapshot {} is in the log, but not in its pool", logged.number()));
  }
  for (std::uint32_t number = 0; number < rows.size(); ++number) {
    if (std::ranges::binary_search(live, number) || before_restore.contains(number)) continue;
    const Row& row = rows[number];
    const bool was_announced = std::any_of(openings.upper_bound(row.epoch), openings.end(), [&](const auto& opening) {
      const VolumeOpened& opened = opening.second;
      return opened.reason() == VolumeOpening::FAILED_OVER && !opened.loses_nothing() &&
             opened.data_at_ns() <= row.at_ns;
    });
    const std::string which = fmt::format("row {} of epoch {}, written at {:.3f},", number, row.epoch,
                                          static_cast<double>(row.at_ns - began_ns_) / 1e9);
    if (!was_announced) return violate(which + " is missing, and no failover says so");
    if (!left_behind.contains(number)) return violate(which + " is in no snapshot LEFT_BEHIND");
    ++counts["rows left behind"];
  }
}

Command move_to(VolumeCluster& cluster, const VolumeMachine& to) {
  Command command;
  command.mutable_move_volume()->set_volume_id(cluster.volume().id());
  command.mutable_move_volume()->set_node_id(to.host.id());
  return command;
}

}  // namespace skein::sim
