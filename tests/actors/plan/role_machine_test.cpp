// RoleMachine with random requests and news, effects that fail, and kills between any two effects (role_world.h).
#include "actors/plan/node/role_machine.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "tests/actors/plan/role_world.h"

namespace skein::test {
namespace {

using plan::Role;
using Asked = plan::RoleRequest::Kind;

class RoleRun {
 public:
  explicit RoleRun(std::uint64_t seed) : world{seed} { restart(); }

  void step() {
    const std::uint64_t what = world.rng.below(1000);
    if (what < 750)
      finish_effect();
    else if (what < 820)
      ask_at_random();
    else if (what < 900)
      hear_news();
    else if (what < 940)
      renew();
    else if (what < 990)
      change_the_world();
    else
      restart();
    if (has_ended_) restart();
  }

  // Without faults, the node comes to rest as its disk says.
  void settle() {
    world.failure_percent = 0;
    for (int round = 0; round < 3; ++round) {
      finish_all();
      if (has_ended_) restart();
      finish_all();
      input([](plan::RoleMachine& machine) { machine.retry(); });
      input([](plan::RoleMachine& machine) { machine.check_log(); });
      finish_all();
      ask({Asked::follow_address});
    }
    finish_all();
    const plan::RoleStatus now = status();
    world.expect(asked_.empty(), "a request is never answered");
    world.expect(now.role == true_role(), "it rests in another role than its disk says");
    world.expect(world.process.manager == (now.role == Role::manager), "the manager half does not follow the role");
    world.expect(world.process.watches == now.serves, "the agent half does not follow the role");
    if (!now.member || !world.disk.file) return;
    world.expect(now.member->file.addr == world.address, "it keeps an address that the machine has lost");
    world.expect(world.write_failed || now.member->file.managers.size() == world.disk.file->managers.size(),
                 "the managers that it has heard of are not stored");
  }

  void ask(plan::RoleRequest request) {
    request.id = ++last_id_;
    asked_[request.id] = request;
    input([&](plan::RoleMachine& machine) { machine.request(request); });
  }
  void finish_effect() {
    if (!effect_) return;
    const plan::RoleEffect effect = *std::exchange(effect_, std::nullopt);
    const auto served = asked_.find(effect.request);
    if (served != asked_.end() && served->second.kind == Asked::leave && status().role == Role::leaving)
      member_id_.clear();
    world.may_erase = member_id_.empty();
    const plan::EffectResult result = world.perform(effect);
    input([&](plan::RoleMachine& machine) { machine.finish(result); });
  }
  void finish_all() {
    for (int effects = 0; effect_ && effects < 1000; ++effects) finish_effect();
    world.expect(!effect_, "its effects never end");
  }
  plan::RoleStatus status() const { return machine_->status(); }

  RoleWorld world;
  std::set<Role> roles;                    // that it has been in
  std::vector<plan::RoleAnswer> refusals;  // in order

 private:
  void restart() {
    machine_ = std::make_unique<plan::RoleMachine>();
    world.process = {};
    effect_.reset();
    asked_.clear();
    has_ended_ = retired_ = false;
    ask({Asked::start});
  }

  void input(const std::function<void(plan::RoleMachine&)>& give) {
    give(*machine_);
    plan::RoleOutput output = machine_->take_output();
    roles.insert(machine_->role());
    world.expect(!output.effect || !effect_, "two effects are outstanding");
    if (output.effect) effect_ = std::move(output.effect);
    if (effect_ && effect_->kind == plan::RoleEffect::Kind::start_agent) retired_ = false;
    for (const plan::RoleAnswer& answer : output.answers) take(answer);
    const bool is_stopping = effect_ && effect_->kind == plan::RoleEffect::Kind::stop_member;
    world.expect(!is_stopping || !is_retiring(), "stop_member waits for a renewal that waits for the machine");
  }

  void take(const plan::RoleAnswer& answer) {
    const auto asked = asked_.extract(answer.request);
    if (!asked) return world.expect(false, "a request is answered twice");
    const Asked kind = asked.mapped().kind;
    if (!answer.outcome) refusals.push_back(answer);
    if (kind == Asked::shut_down) world.expect(!world.process.agent && !world.process.log_open, "it is not stopped");
    if (kind == Asked::shut_down || (kind == Asked::start && !answer.outcome)) has_ended_ = true;
    if (!answer.outcome) return;
    if (kind == Asked::leave) world.expect(!world.disk.file && !world.has_tasks, "something of the swarm is left");
    if (kind == Asked::start)
      world.expect(member_id_.empty() || (world.disk.file && world.disk.file->node_id == member_id_),
                   "a member does not come back");
    if (kind == Asked::init || kind == Asked::join || kind == Asked::restore || kind == Asked::start)
      member_id_ = world.disk.file ? world.disk.file->node_id : "";
    if (kind != Asked::retire) return;
    world.expect(!world.process.manager, "a running manager may store a worker's certificate");
    retired_ = true;
  }

  void ask_at_random() {
    constexpr std::array kKinds{Asked::init,   Asked::init,   Asked::join,    Asked::join,      Asked::leave,
                                Asked::unlock, Asked::unlock, Asked::restore, Asked::reconnect, Asked::follow_address};
    if (asked_.size() < 3)
      ask({.kind = world.chance(3) ? Asked::shut_down : kKinds.at(world.rng.below(kKinds.size())),
           .force = world.chance(50)});
  }

  void hear_news() {
    if (!world.process.agent) return;
    wire::SwarmNews news;
    if (world.chance(70)) news.set_role(WORKER);  // the machine follows the certificate, not this
    news.add_managers()->set_node_id("manager" + std::to_string(world.rng.below(3)));
    news.set_removed(world.chance(2));
    world.is_removed = world.is_removed || news.removed();
    world.has_tasks = true;
    input([&](plan::RoleMachine& machine) { machine.on_news(news); });
  }

  bool is_retiring() const {
    return std::ranges::any_of(asked_, [](const auto& each) { return each.second.kind == Asked::retire; });
  }

  // As CertificateSource: a manager stores a worker's certificate only after `retire` has succeeded.
  void renew() {
    if (!world.process.watches || is_retiring()) return;
    const plan::Certified next{retired_ || world.chance(50) ? WORKER : MANAGER, world.term, world.index};
    if (next.role == WORKER && world.disk.certificate.role == MANAGER && !retired_) {
      world.demoted_at = next.index;
      return ask({.kind = Asked::retire, .certificate = next});
    }
    world.expect(next.role == MANAGER || !world.process.manager, "a manager runs with a worker's certificate");
    retired_ = false;
    world.disk.certificate = next;
    input([&](plan::RoleMachine& machine) { machine.set_certificate(next); });
  }

  void change_the_world() {
    const std::uint64_t what = world.rng.below(20);
    world.index = next(world.index);
    if (what < 8 && world.process.manager) world.disk.log->added_at = world.index;
    if (what == 8 && world.process.manager) world.disk.log->replaced = true;
    if (what == 9 && world.process.manager) world.disk.locked = !world.disk.locked;
    if (what == 10) world.term = Term{world.term.value() + (std::uint64_t{1} << 32)};
    if (what == 11) world.address = "10.0.0." + std::to_string(world.rng.below(4));
    if (what == 12) world.failure_percent = world.rng.below(3) * 10;
    if (what == 13 && world.process.watches)
      input([](plan::RoleMachine& machine) { machine.on_former_managers({"10.0.0.9:2377"}); });
    if (what > 13) input([](plan::RoleMachine& machine) { machine.retry(); });
  }

  Role true_role() const {
    if (!world.disk.file) return Role::outside;
    if (!world.process.agent) return world.disk.locked ? Role::locked : Role::halted;
    if (world.is_removed) return Role::removed;
    return world.disk.certificate.role == MANAGER && !retired_ ? Role::manager : Role::worker;
  }

  std::unique_ptr<plan::RoleMachine> machine_;
  std::optional<plan::RoleEffect> effect_;
  std::map<std::uint64_t, plan::RoleRequest> asked_;  // and not answered yet
  std::uint64_t last_id_ = 0;
  std::string member_id_;  // the user was told that this node is a member, and has not asked it to leave
  bool has_ended_ = false;
  bool retired_ = false;
};

TEST(RoleMachine, KeepsTheDiskAndTheLogSafeThroughFailuresAndKills) {
  std::set<Role> roles;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    RoleRun run{seed};
    for (int step = 1; step <= 2000 && run.world.faults.empty(); ++step) {
      run.step();
      if (step % 500 == 0) run.settle();
    }
    ASSERT_TRUE(run.world.faults.empty()) << "seed " << seed << ": " << run.world.faults.front();
    roles.merge(run.roles);
  }
  EXPECT_EQ(roles.size(), static_cast<std::size_t>(Role::leaving) + 1) << "a role was never reached";
}

TEST(RoleMachine, RefusesWhatDoesNotFitTheRole) {
  RoleRun run{1};
  const auto refusal_of = [&run](plan::RoleRequest request) {
    run.refusals.clear();
    run.ask(std::move(request));
    run.finish_all();
    return run.refusals.empty() ? "" : run.refusals.front().outcome.refusal().text;
  };
  EXPECT_EQ(refusal_of({Asked::leave}), "This node is not part of a swarm");
  EXPECT_EQ(refusal_of({Asked::reconnect}), "This node is not part of a swarm");
  EXPECT_EQ(refusal_of({Asked::unlock}), "swarm is not locked");
  EXPECT_EQ(refusal_of({Asked::init}), "");
  for (const Asked kind : {Asked::init, Asked::join, Asked::restore})
    EXPECT_TRUE(refusal_of({kind}).starts_with("This node is already part of a swarm."));
  EXPECT_TRUE(refusal_of({Asked::reconnect}).starts_with("This node is a manager."));
  EXPECT_NE(refusal_of({Asked::leave}).find("Removing the last manager"), std::string::npos);
  EXPECT_EQ(refusal_of({.kind = Asked::leave, .force = true}), "");
  EXPECT_EQ(run.status().role, Role::outside);
}

TEST(RoleMachine, AShutdownRefusesWaitingRequestsAndWaitsForTheRunningOne) {
  RoleRun run{1};
  run.finish_all();
  run.ask({Asked::join});
  run.ask({Asked::leave});
  EXPECT_EQ(run.status().role, Role::joining);
  EXPECT_FALSE(run.status().member);
  run.ask({Asked::shut_down});
  ASSERT_EQ(run.refusals.size(), 1U);
  EXPECT_EQ(run.refusals.front().outcome.refusal().text, "the node is shutting down");
  run.finish_all();
  EXPECT_EQ(run.status().role, Role::stopped);
  EXPECT_TRUE(run.world.disk.file && run.world.faults.empty());
}

}  // namespace
}  // namespace skein::test
