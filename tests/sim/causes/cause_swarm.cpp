#include "tests/sim/causes/cause_swarm.h"

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

namespace skein::sim {
namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kPause_ns = 40'000'000;  // restart delay, update delay and monitor
constexpr milliseconds kQuietTime{250};

}  // namespace

CauseSwarm::CauseSwarm(std::uint64_t seed, std::size_t managers, std::size_t workers)
    : swarm{{.seed = seed, .any_order = true}} {
  swarm.found(managers);
  for (std::size_t i = 0; i < workers; ++i) swarm.join(swarm.add(), WORKER);
  until("all nodes are ready", [](const View& view) {
    return std::ranges::all_of(view.nodes(),
                               [](const NodePtr& node) { return node->status().state() == NodeStatus::READY; });
  });
}

Command CauseSwarm::creation(const std::string& name, std::uint64_t replicas, const EditService& edit) {
  Command command = test::create_service(name);
  ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
  spec.mutable_replicated()->set_replicas(replicas);
  spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::ANY);
  spec.mutable_task()->mutable_restart()->set_delay_ns(kPause_ns);
  for (UpdateConfig* policy : {spec.mutable_update(), spec.mutable_rollback()}) {
    policy->set_parallelism(1);
    policy->set_delay_ns(kPause_ns);
    policy->set_monitor_ns(kPause_ns);
  }
  if (edit) edit(spec);
  return command;
}

Command CauseSwarm::update(const std::string& service, const EditService& edit) {
  catch_up();
  const ServicePtr now = log.view().service_named(service);
  Command command;
  command.mutable_update_service()->set_service_id(now->id());
  command.mutable_update_service()->set_expected_revision(now->revision());
  edit(*command.mutable_update_service()->mutable_spec() = now->spec());
  return command;
}

Command CauseSwarm::update_node(const std::string& id, const EditNode& edit) {
  catch_up();
  const NodePtr now = log.view().node(id);
  Command command;
  command.mutable_update_node()->set_node_id(id);
  command.mutable_update_node()->set_expected_revision(now->revision());
  edit(*command.mutable_update_node()->mutable_spec() = now->spec());
  return command;
}

test::Told CauseSwarm::submit(const std::string& person, Command command, test::TestHost* at) {
  for (const auto& host : swarm.hosts())
    if (at == nullptr && host->manages() && host.get() != swarm.leader()) at = host.get();
  if (at == nullptr) at = swarm.leader();
  command.set_id("of a user " + std::to_string(++commands_));
  auto told = std::make_shared<std::optional<Outcome>>();
  caf::anon_send(at->manager().forwarder, Submit{std::make_shared<const Command>(std::move(command)),
                                                 Caller{person + " (uid 1000)", "test", "ticket of " + person},
                                                 [told](const Outcome& outcome) { *told = outcome; }});
  return told;
}

Outcome CauseSwarm::wait_for(const test::Told& told) {
  swarm.pass_until("the command is answered", [&] { return told->has_value(); });
  catch_up();
  return **told;
}

std::uint64_t CauseSwarm::done(const std::string& person, Command command) {
  const Outcome outcome = wait_for(submit(person, std::move(command)));
  CHECK(outcome.code() == 0, outcome.text());
  return outcome.index();
}

void CauseSwarm::catch_up() {
  for (const auto& host : swarm.hosts()) {
    if (!host->manages()) continue;
    LogIndex committed;
    host->read([&](const View& view) { committed = view.index(); });
    while (log.view().index() < committed) {
      const auto records = host->log->read(next(log.view().index()), {});
      if (records->empty()) break;  // not on its disk yet
      for (const RecordPtr& record : *records)
        if (LogIndex{record->index()} <= committed) log.append(record);
    }
  }
}

void CauseSwarm::until(const std::string& what, const std::function<bool(const View&)>& so) {
  for (int step = 0; catch_up(), !so(log.view()); ++step) {
    CHECK(step < 12'000, "it never came about that " + what);
    swarm.pass(milliseconds{10});
  }
}

void CauseSwarm::settle() {
  for (int round = 0;; ++round) {
    CHECK(round < 200, "the swarm never settles");
    catch_up();
    const LogIndex before = log.view().index();
    const bool led = swarm.leader() != nullptr;
    swarm.pass(kQuietTime);
    catch_up();
    if (led && log.view().index() == before) return;
  }
}

TaskPtr CauseSwarm::newest(const std::string& service, std::uint64_t slot) {
  catch_up();
  const std::vector<TaskPtr> tasks = log.view().tasks_in_slot(log.view().service_named(service)->id(), slot);
  CHECK(!tasks.empty(), "no task of " + service);
  return *std::ranges::max_element(tasks, {}, [](const TaskPtr& task) { return task->created_at_ns(); });
}

Reasons CauseSwarm::why(control::Kind kind, const std::string& typed, std::uint64_t at) {
  const auto moment = at == 0 ? std::nullopt : std::optional<Moment>{LogIndex{at}};
  Result<Reasons> reasons = kind == control::CLUSTER ? why_stack(log, typed, moment, [] { return false; })
                                                     : skein::why(log, kind, typed, moment, [] { return false; });
  CHECK(static_cast<bool>(reasons), reasons.refusal().text);
  return *std::move(reasons);
}

void set_label(Labels& labels, const std::string& key, const std::string& value) {
  if (const auto old = std::ranges::find(labels, key, &Label::key); old != labels.end()) labels.erase(old);
  if (value.empty()) return;
  Label& label = *labels.Add();
  label.set_key(key);
  label.set_value(value);
  std::sort(labels.pointer_begin(), labels.pointer_end(),
            [](const Label* a, const Label* b) { return a->key() < b->key(); });
}

}  // namespace skein::sim
