// The simulation knows what it has injected. `why` must find that for the creation and the stop of every task: when
// several things happen at once, when others change the same objects just afterwards, and when the leader dies.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "actors/plan/service/roll_out.h"
#include "events/domain/service.h"
#include "tests/sim/causes/cause_swarm.h"

namespace skein::sim {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kFirstWorker = 4;
constexpr const char* kBystander = "mallory";  // changes what makes no difference

// A task that is created, or told to stop.
struct Decided {
  bool is_creation = false;
  std::string service;
  bool is_global = false;
  std::string node;      // that it leaves, or that its predecessor leaves
  std::string for_node;  // of a new task of a global service
  std::string replaces;
};

struct Injected {
  std::string what;
  std::function<bool(const Decided&)> explains;
  std::function<bool(const Record&)> is_its_record;
  std::string words;  // of the sentence
};

class Injector {
 public:
  explicit Injector(std::uint64_t seed) : rng_{seed}, cluster_{seed, 3, 2} {
    for (const auto& host : cluster_.swarm.hosts()) host->executor.missing_image = "missing:1";
    for (const std::size_t host : {1U, 2U, 4U})
      cluster_.done("root", cluster_.update_node(cluster_.id(host), [](NodeSpec& spec) { zone(spec, true); }));
    const auto in_zone = [](ServiceSpec& spec) {
      spec.mutable_task()->mutable_placement()->add_constraints("node.labels.zone==a");
    };
    create("web", [](ServiceSpec& spec) { spec.mutable_update()->set_failure_action(UpdateConfig::ROLLBACK); });
    create("once",
           [](ServiceSpec& spec) { spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE); });
    create("zoned", [&](ServiceSpec& spec) {
      in_zone(spec);
      spec.mutable_update()->set_order(UpdateConfig::START_FIRST);
    });
    create("agent", [&](ServiceSpec& spec) {
      in_zone(spec);
      spec.mutable_global();
    });
    check();
  }

  void round() {
    touched_.clear();
    for (std::uint64_t count = 1 + rng_.below(3); count > 0; --count) inject();
    if (rng_.below(3) == 0) kill_leader();
    for (const test::Told& told : std::exchange(told_, {})) cluster_.wait_for(told);
    for (const auto& act : std::exchange(afterwards_, {})) act();
    if (rng_.below(3) == 0) kill_leader();
    check();
  }

  std::map<std::string, int> found;  // by what was injected
  int searched = 0;                  // causes that the leader did not know

 private:
  static void zone(NodeSpec& spec, bool is_in) { set_label(*spec.mutable_labels(), "zone", is_in ? "a" : ""); }
  const View& view() { return cluster_.log.view(); }
  bool touch(const std::string& object) { return touched_.insert(object).second; }

  void command(const std::string& what, Command command, std::function<bool(const Decided&)> explains,
               const std::string& verb) {
    const std::string person = "user" + std::to_string(++people_);
    told_.push_back(cluster_.submit(person, std::move(command)));
    const auto is_theirs = [person](const Record& record) { return record.origin().reason() == "ticket of " + person; };
    injected_.push_back({what, std::move(explains), is_theirs, "because " + person + " " + verb});
  }

  void event(const std::string& what, std::function<bool(const Decided&)> explains,
             std::function<bool(const Event&)> is_it, const std::string& words) {
    const auto has_it = [is_it = std::move(is_it), since = view().index().value()](const Record& record) {
      return record.index() > since && std::ranges::any_of(record.events(), is_it);
    };
    injected_.push_back({what, std::move(explains), has_it, words});
  }

  void create(const std::string& name, const EditService& edit) {
    command(
        "create", CauseSwarm::creation(name, 4, edit),
        [name](const Decided& task) { return task.service == name && task.is_creation; }, "created service " + name);
  }

  void inject() {
    const std::array<const char*, 4> services{"web", "once", "zoned", "agent"};
    const std::string service = services.at(rng_.below(services.size()));
    test::TestHost& host = cluster_.swarm.host(1 + rng_.below(cluster_.swarm.hosts().size()));
    const std::uint64_t choice = rng_.below(20);
    if (choice < 4) return change_availability(host.id());
    if (choice < 7) return change_zone(host.id());
    if (choice < 10) return scale(service);
    if (choice < 13) return update(service);
    if (choice < 14) return update_badly();
    if (choice < 18) return end_container(host);
    lose_or_restore(cluster_.swarm.host(kFirstWorker + rng_.below(2)));
  }

  void disturb_node(const std::string& id) {
    afterwards_.emplace_back([this, id] {
      const auto edit = [this](NodeSpec& spec) {
        set_label(*spec.mutable_labels(), "rack", std::to_string(++people_));
      };
      cluster_.wait_for(cluster_.submit(kBystander, cluster_.update_node(id, edit)));
    });
  }

  void disturb_service(const std::string& name) {
    afterwards_.emplace_back([this, name] {
      const auto edit = [this](ServiceSpec& spec) {
        set_label(*spec.mutable_labels(), "n", std::to_string(++people_));
      };
      cluster_.wait_for(cluster_.submit(kBystander, cluster_.update(name, edit)));
    });
  }

  void change_availability(const std::string& id) {
    if (id == cluster_.id(1) || !touch(id)) return;  // one node stays, so that every task finds one
    const bool drains = view().node(id)->spec().availability() == NodeSpec::ACTIVE;
    const auto edit = [&](NodeSpec& spec) { spec.set_availability(drains ? NodeSpec::DRAIN : NodeSpec::ACTIVE); };
    command(
        drains ? "drain" : "activate", cluster_.update_node(id, edit),
        [=](const Decided& task) { return (drains ? task.node : task.for_node) == id; },
        (drains ? "drained " : "activated ") + id);
    disturb_node(id);
  }

  void change_zone(const std::string& id) {
    if (id == cluster_.id(1) || !touch(id)) return;
    const Labels& labels = view().node(id)->spec().labels();
    const bool leaves = std::ranges::find(labels, "zone", &Label::key) != labels.end();
    command(
        leaves ? "remove label" : "add label", cluster_.update_node(id, [&](NodeSpec& spec) { zone(spec, !leaves); }),
        [=](const Decided& task) {
          return (task.is_global || task.service == "zoned") && (leaves ? task.node : task.for_node) == id;
        },
        "changed the labels of " + id);
    disturb_node(id);
  }

  void scale(const std::string& name) {
    if (name == "agent" || !touch(name)) return;
    const std::uint64_t before = view().service_named(name)->spec().replicated().replicas();
    const std::uint64_t replicas = 2 + rng_.below(5);
    command(
        replicas > before ? "scale up" : "scale down",
        cluster_.update(name, [&](ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(replicas); }),
        [=](const Decided& task) { return task.service == name && task.is_creation == (replicas > before); },
        "scaled " + name + " to " + std::to_string(replicas));
    disturb_service(name);
  }

  void set_image(const std::string& name, const std::string& image) {
    const auto edit = [&](ServiceSpec& spec) { spec.mutable_task()->mutable_container()->set_image(image); };
    command(
        "update", cluster_.update(name, edit), [name](const Decided& task) { return task.service == name; },
        "updated " + name);
  }

  void update(const std::string& name) {
    if (!touch(name)) return;
    set_image(name, "bb:" + std::to_string(++people_ + 1));
    disturb_service(name);
  }

  void update_badly() {
    if (!touch("web")) return;
    set_image("web", "missing:1");
    const auto of_web = [](const Decided& task) { return task.service == "web"; };
    event(
        "rollback", of_web, [](const Event& event) { return event.service_rolled_back().automatic(); },
        "because web was rolled back automatically");
    event(
        "rejected", [](const Decided& task) { return task.service == "web" && !task.replaces.empty(); },
        [](const Event& event) { return event.task_observed().status().state() == TASK_REJECTED; }, "could not start");
  }

  void end_container(test::TestHost& host) {
    for (const TaskPtr& task : view().tasks_on_node(host.id())) {
      const auto container = host.executor.containers.find(task->id());
      if (!host.up() || !plan::running(*task) || container == host.executor.containers.end() ||
          !container->second.running || rng_.below(2) == 0)
        continue;
      // During an update the failure would pause it, and a later command would resume it.
      if (!touch(view().service(task->service_id())->spec().name())) continue;
      host.executor.exit(task->id(), 3);
      const std::string id = task->id();
      event(
          "exit", [id](const Decided& decided) { return decided.replaces == id; },
          [id](const Event& event) {
            return event.id() == id && event.task_observed().status().state() > TASK_RUNNING;
          },
          "because the task before it ");
    }
  }

  void expect_return(const std::string& id) {
    event(
        "return", [id](const Decided& task) { return task.for_node == id; },
        [id](const Event& event) {
          return event.id() == id && event.node_status_changed().status().state() == NodeStatus::READY;
        },
        "became ready");
  }

  void lose_or_restore(test::TestHost& host) {
    const std::string id = host.id();
    if (!touch(id)) return;
    const NodeStatus::State state = host.up() ? NodeStatus::DOWN : NodeStatus::READY;
    if (host.up()) {
      host.kill();
      event(
          "loss", [id](const Decided& task) { return task.node == id; },
          [id](const Event& event) {
            return event.id() == id && event.node_status_changed().status().state() == NodeStatus::DOWN;
          },
          "because " + id + " went down");
    } else {
      host.start(test::TestHost::Start::joins);
      expect_return(id);
    }
    awaited_[id] = state;
  }

  // Soon after a command, so that the next leader has only the state.
  void kill_leader() {
    cluster_.swarm.pass(milliseconds{rng_.below(8)});
    test::TestHost* leader = cluster_.swarm.leader();
    if (leader == nullptr) return;
    expect_return(leader->id());
    leader->kill();
    cluster_.swarm.pass_until("another manager leads", [&] { return cluster_.swarm.leader() != nullptr; });
    leader->start(test::TestHost::Start::joins);
    awaited_[leader->id()] = NodeStatus::READY;
    cluster_.swarm.pass_until("it follows", [&] { return leader->manages() && !leader->peers()->leader.empty(); });
  }

  void check() {
    for (const test::Told& told : std::exchange(told_, {})) cluster_.wait_for(told);
    for (const auto& [id, state] : std::exchange(awaited_, {}))
      cluster_.until("the status of " + id + " changes", [&, &id = id, &state = state](const View& now) {
        return now.node(id)->status().state() == state && !now.node(id)->status().early();
      });
    cluster_.until("every task is where it is to be", [](const View& now) {
      const auto is_busy = [&](const TaskPtr& task) {
        const NodePtr node = now.node(task->node_id());
        return plan::live(*task) && !plan::running(*task) && task->status().error().empty() &&
               (!node || node->status().state() != NodeStatus::DOWN);
      };
      return std::ranges::none_of(now.tasks(), is_busy) &&
             std::ranges::none_of(now.services(), [](const ServicePtr& service) { return plan::under_way(*service); });
    });
    cluster_.settle();
    for (const auto& records = cluster_.log.records(); checked_ < records.size(); ++checked_)
      for (const Event& event : records[checked_]->events()) check(*records[checked_], event);
    injected_.clear();
  }

  std::optional<Decided> decided_in(const Record& record, const Event& event) {
    const bool stops = event.task_desired_state_set().desired() > TASK_COMPLETE && stopped_.insert(event.id()).second;
    if (!stops && !event.has_task_created()) return std::nullopt;
    std::optional<Decided> decided;
    CHECK(static_cast<bool>(cluster_.log.read_at(LogIndex{record.index()}, [&](const View& then) {
      const TaskPtr task = then.task(event.id());
      if (stops && plan::ended_by_itself(*task)) return;  // its end is not a decision
      const SpecPtr spec = then.spec_of(*task);
      const TaskPtr leaving = stops ? task : then.task(task->replaces());
      const bool is_global = service::is_global(spec->spec());
      decided = {!stops,
                 spec->spec().name(),
                 is_global,
                 leaving ? leaving->node_id() : last_node(then, *task),
                 is_global && !stops ? task->node_id() : "",
                 stops ? "" : task->replaces()};
    })));
    return decided;
  }

  // Of the slot, for a task that fills it without a predecessor.
  static std::string last_node(const View& view, const Task& task) {
    TaskPtr last;
    for (const TaskPtr& other : view.tasks_in_slot(task.service_id(), task.slot()))
      if (task.slot() != 0 && other->id() != task.id() && (!last || other->created_at_ns() > last->created_at_ns()))
        last = other;
    return last ? last->node_id() : "";
  }

  void check(const Record& record, const Event& event) {
    const std::optional<Decided> decided = decided_in(record, event);
    if (!decided) return;
    const control::Explanation told = cluster_.why(control::TASKS, event.id(), record.index()).explanation;
    const auto is_named = [&](const Injected& one) {
      return told.cause_index() != 0 && one.explains(*decided) &&
             one.is_its_record(*cluster_.log.records()[told.cause_index() - 1]) &&
             told.sentence().find(one.words) != std::string::npos;
    };
    EXPECT_THAT(told.sentence(), testing::Not(testing::HasSubstr(kBystander)));
    if (record.origin().cause_index() == 0) ++searched;
    const auto named = std::ranges::find_if(injected_, is_named);
    if (named != injected_.end()) {
      ++found[named->what];
      return;
    }
    std::string all;
    for (const Injected& one : injected_) all += "\n  " + one.what + ": " + one.words;
    ADD_FAILURE() << "record " << record.index() << ", cause " << told.cause_index() << ": " << told.sentence()
                  << "\ninjected:" << all;
  }

  SeededRng rng_;
  CauseSwarm cluster_;
  std::vector<Injected> injected_;
  std::vector<test::Told> told_;
  std::vector<std::function<void()>> afterwards_;
  std::map<std::string, NodeStatus::State> awaited_;
  std::set<std::string> touched_;  // in this round
  std::set<std::string> stopped_;
  std::size_t checked_ = 0;  // records
  int people_ = 0;
};

// SKEIN_SEEDS=N runs more.
TEST(RandomCauses, WhyFindsWhatWasInjectedForEveryTask) {
  const char* const wanted = std::getenv("SKEIN_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 30 : std::strtoull(wanted, nullptr, 10);
  std::map<std::string, int> found;
  int searched = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Injector injector{seed};
    for (int round = 0; round < 10; ++round) injector.round();
    for (const auto& [what, count] : injector.found) found[what] += count;
    searched += injector.searched;
  }
  for (const char* what : {"create", "drain", "activate", "remove label", "add label", "scale up", "scale down",
                           "update", "rollback", "exit", "loss"}) {
    std::printf("%-14s %d\n", what, found[what]);
    EXPECT_GT(found[what], 0) << what;
  }
  std::printf("%-14s %d\n", "found in the log", searched);
  EXPECT_GT(searched, 0) << "no leader was killed in time";
}

}  // namespace
}  // namespace skein::sim
