#include "tests/sim/managers/whole_swarm.h"

#include <fmt/format.h>

#include <algorithm>
#include <caf/typed_event_based_actor.hpp>

#include "actors/plan/service/roll_out.h"
#include "tests/sim/managers/deployments.h"

namespace skein::sim {

using test::TestHost;

namespace {

constexpr const char* kFaults[] = {
    "letters lost",
    "letters late",
    "node cut off",
    "link cut one way",
    "process killed",
    "leader killed",
    "process stopped",
    "clock runs wrong",
    "one clock jumps",
    "all clocks jump",
    "log's time set back",
    "disk full",
    "flush fails, nothing written",
    "flush fails, all written",
    "disk hangs",
    "container ends",
    "image missing",
    "node drained",
    "service removed under way",
    "update to a missing image",
    "worker promoted",
    "manager demoted",
    "leader demoted",
    "demotion refused",
    "worker joins",
    "manager joins",
    "manager lost for good",
    "state taken as a snapshot",
    "older records came later",
    "problem logged",
    "outage named",
    "certificate installed",
};

constexpr std::uint64_t kRecordsForSnapshot = 50;

}  // namespace

FaultTable WholeSwarm::no_faults() { return FaultTable{kFaults}; }

WholeSwarm::WholeSwarm(Plan plan, bool is_healthy)
    : plan_{std::move(plan)},
      is_healthy_{is_healthy},
      rng_{plan_.seed},
      swarm_{{plan_.seed, true, kRecordsForSnapshot}} {
  swarm_.found(chance(25) ? 5 : 3);
  if (chance(50)) swarm_.snapshot_every(kRecordsForSnapshot);  // else newcomers get all records
  for (const auto& host : swarm_.hosts()) prepare(*host);
}

void WholeSwarm::prepare(TestHost& host) {
  if (!is_healthy_) host.executor.missing_image = kMissingImage;
  host.on_state = [this, &host](const View&) {
    if (host.manages()) struck("state taken as a snapshot", host);  // else it has just begun
  };
}

std::optional<std::string> WholeSwarm::run() {
  for (std::uint64_t i = 0; i < plan_.steps && !broken_; ++i) {
    use();
    if (!is_healthy_ && chance(35)) trouble();
    if (is_healthy_ && chance(20)) check_no_problem();
    pass(rng_.below(120));
  }
  if (!broken_) heal();
  if (!broken_) check_promises();
  if (!broken_ && is_healthy_) check_no_problem();
  if (!broken_ && !is_healthy_ && plan_.seed % 5 == 1) suffer_outages();
  if (!broken_) return std::nullopt;
  return fmt::format("seed {}, after {:.3f} s: {}", plan_.seed, static_cast<double>(now_ms_) / 1e3, *broken_);
}

void WholeSwarm::break_down(const std::string& what) {
  if (!broken_) broken_ = what;
}

void WholeSwarm::struck(const char* fault, const TestHost& host) {
  faults_.struck(fault);
  if (plan_.trace) plan_.trace(fmt::format("{:>8} ** {}: {}", now_ms_, host.id().substr(0, 5), fault));
}

void WholeSwarm::pass(std::uint64_t ms) {
  swarm_.pass(test::milliseconds{ms});
  now_ms_ += ms;
  end_who_gave_up();
  end_jobs();
  look_at_answers();
  look_at_readings();
  look_at_demotions();
  look_at_histories();
  let_newcomers_in();
  replace_lost_manager();
  for (const auto& host : swarm_.hosts()) digest_ = mixed(digest_, host->log->last().value() * 1'000'003 + now_ms_);
}

TestHost* WholeSwarm::any_manager() {
  std::vector<TestHost*> up;
  for (const auto& host : swarm_.hosts())
    if (host->manages() && !host->stopped()) up.push_back(host.get());
  return up.empty() ? nullptr : up[rng_.below(up.size())];
}

TestHost* WholeSwarm::find(const std::string& id) {
  const auto at = std::ranges::find_if(swarm_.hosts(), [&](const auto& host) { return host->id() == id; });
  return at == swarm_.hosts().end() ? nullptr : at->get();
}

std::uint64_t WholeSwarm::records() {
  std::uint64_t records = 0;
  for (const auto& host : swarm_.hosts()) records = std::max(records, host->log->last().value());
  return records;
}

// ---- users ---------------------------------------------------------------------------------------------------------

void WholeSwarm::use() {
  TestHost* const at = any_manager();
  if (at == nullptr) return;
  const std::uint64_t what = rng_.below(10);
  if (what < 3) {
    const std::string name = fmt::format("{}{}", chance(25) ? kJobPrefix : "s", ++names_);
    Command create = test::create_service(name);
    draw_service(rng_, *create.mutable_create_service()->mutable_spec());
    if (is_healthy_) always_restart(*create.mutable_create_service()->mutable_spec());
    if (names_ % 4 == 0) add_route(*create.mutable_create_service()->mutable_spec());
    return ask(*at, std::move(create), name, {});
  }
  if (what == 3) return change_node(*at);
  if (what == 4) return change_membership(*at);
  if (what >= 8) return read(*at);
  std::vector<ServicePtr> services;
  at->read([&](const View& view) { services = view.services(); });
  if (!services.empty()) change_service(*at, *services[rng_.below(services.size())]);
}

void WholeSwarm::ask(TestHost& at, Command command, const std::string& creates, const std::string& removes) {
  if (plan_.trace)
    plan_.trace(fmt::format("{:>8} {}: {}", now_ms_, at.id().substr(0, 5), command.ShortDebugString().substr(0, 150)));
  if (!removes.empty()) removed_.insert(removes);
  asked_.push_back({swarm_.submit(at, std::move(command)), creates, removes});
}

void WholeSwarm::change_service(TestHost& at, const Service& service) {
  Command command;
  if (chance(15)) {
    if (service.update_status().state() == UpdateStatus::UPDATING) struck("service removed under way", at);
    command.mutable_remove_service()->set_service_id(service.id());
    return ask(at, std::move(command), {}, service.spec().name());
  }
  UpdateService& update = *command.mutable_update_service();
  update.set_service_id(service.id());
  update.set_expected_revision(service.revision());
  *update.mutable_spec() = service.spec();
  update.set_rollback(chance(10));
  draw_update(rng_, *update.mutable_spec());
  if (is_healthy_) always_restart(*update.mutable_spec());
  if (!is_healthy_ && update.spec().task().container().image() == kMissingImage)
    struck("update to a missing image", at);
  ask(at, std::move(command), {}, {});
}

// The first node always takes tasks, so that they have somewhere to go.
void WholeSwarm::change_node(TestHost& at) {
  TestHost& host = swarm_.host(2 + rng_.below(swarm_.hosts().size() - 1));
  Command command;
  at.read([&](const View& view) {
    const NodePtr node = view.node(host.id());
    if (!node) return;
    command.mutable_update_node()->set_node_id(host.id());
    command.mutable_update_node()->set_expected_revision(node->revision());
    *command.mutable_update_node()->mutable_spec() = node->spec();
  });
  if (!command.has_update_node()) return;
  const bool drain = chance(50);
  if (drain) struck("node drained", host);
  command.mutable_update_node()->mutable_spec()->set_availability(drain ? NodeSpec::DRAIN : NodeSpec::ACTIVE);
  ask(at, std::move(command), {}, {});
}

void WholeSwarm::look_at_answers() {
  std::erase_if(asked_, [this](const Asked& asked) {
    if (!asked.told->has_value()) return false;
    ++answered_;
    const auto code = static_cast<Errc>((*asked.told)->code());
    if (asked.creates.empty() || code == Errc::outcome_unknown) return true;
    (code == Errc::ok ? there_ : refused_).insert(asked.creates);
    return true;
  });
}

void WholeSwarm::read(TestHost& at) {
  const auto barrier = std::make_shared<std::optional<bool>>();
  readings_.push_back({at.id(), at.life(), {there_.begin(), there_.end()}, barrier});
  caf::anon_send(at.manager().log_actor, AskBarrier{[barrier](const Result<void>& done) { *barrier = bool{done}; }});
}

void WholeSwarm::look_at_readings() {
  std::erase_if(readings_, [this](const Reading& reading) {
    TestHost* const at = find(reading.at);
    if (at == nullptr || reading.life != at->life() || !at->manages()) return true;
    if (!reading.barrier->has_value() || at->stopped()) return false;
    if (!**reading.barrier) return true;
    ++answered_;
    at->read([&](const View& view) {
      for (const std::string& name : reading.expected)
        if (!removed_.contains(name) && !view.service_named(name))
          break_down(fmt::format("{}: a read does not show {}, acknowledged before it", reading.at, name));
    });
    return true;
  });
}

}  // namespace skein::sim
