// WholeSwarm: managers as they ship, with all their actors, real log actor and Raft, services, agents and containers
// that are data; on virtual time, in one thread, from one seed. Users deploy, scale, update, roll back and remove
// services and jobs of all kinds (deployments.h) and drain nodes; operators promote and demote them, let others join
// and replace managers that are lost for good (membership.cpp); networks, disks, clocks, processes and containers fail
// (trouble.cpp). Then the faults end, and within a bound (healing.cpp)
//
//   every node acts in the role that is wished for it; who votes is a manager, and nobody else
//   every manager has the whole log and has folded it to the same state; nobody gave up without a reason
//   no acknowledged command is lost, none is carried out twice, and none that was refused
//   every service is as its spec and policies want it, no roll-out goes on for ever, no task outlives its service
//   nothing runs on a drained node, and what the view says is what runs
//   the cluster's time is the true time, nothing in the state is from the future, and no node is reported as wrong
//   every host of a route has a certificate, and the log has ended every problem of a node
//   a service of which no container has run for a while is a critical problem (problems.cpp)
//
// While it lasts, a read behind a barrier shows everything that was acknowledged before it was asked for.
// HealthySwarm has the same users and operators, but no faults. It must never have a problem.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/actors/test_swarm.h"
#include "tests/sim/cluster.h"
#include "tests/sim/fault_table.h"

namespace skein::sim {

class WholeSwarm {
 public:
  explicit WholeSwarm(Plan plan, bool is_healthy = false);  // steps: of users and faults; some 60 ms each

  std::optional<std::string> run();

  std::uint64_t digest() const { return digest_; }
  const FaultTable& faults() const { return faults_; }
  std::uint64_t answered() const { return answered_; }
  std::uint64_t records();
  static FaultTable no_faults();

 private:
  struct Asked {  // a command of a user
    test::Told told;
    std::string creates;  // the name of a service
    std::string removes;
  };
  struct Reading {  // behind a barrier
    std::string at;
    std::uint64_t life = 0;
    std::vector<std::string> expected;
    std::shared_ptr<std::optional<bool>> barrier;
  };

  struct Newcomer {  // a machine that is to join
    test::TestHost* host = nullptr;
    NodeRole role = WORKER;
    test::Told told;  // of the newest try
  };

  bool chance(std::uint64_t in_a_hundred) { return rng_.below(100) < in_a_hundred; }
  void struck(const char* fault, const test::TestHost& host);
  void break_down(const std::string& what);
  void pass(std::uint64_t ms);
  test::TestHost* any_manager();  // that runs; nullptr: none does
  test::TestHost* find(const std::string& id);
  void prepare(test::TestHost& host);

  void use();
  void ask(test::TestHost& at, Command command, const std::string& creates, const std::string& removes);
  void change_service(test::TestHost& at, const Service& service);
  void change_node(test::TestHost& at);
  void read(test::TestHost& at);
  void look_at_answers();
  void look_at_readings();

  void change_membership(test::TestHost& at);
  void change_role(test::TestHost& at);
  void add_machine(test::TestHost& at);
  void let_newcomers_in();
  bool all_know_another(const std::string& manager);
  bool may_lose_a_manager();
  void lose_manager();
  void replace_lost_manager();
  void look_at_demotions();
  void look_at_histories();

  void trouble();
  void trouble_on_the_network(test::TestHost& host);
  void trouble_on_the_disk(test::TestHost& host);
  void trouble_with_the_process(test::TestHost& host);
  void trouble_with_clocks(test::TestHost& host);
  void trouble_with_containers(test::TestHost& host);
  void end_jobs();
  void end_who_gave_up();
  void end(test::TestHost& host);

  void heal();
  void rest_until(const char* otherwise, const std::function<std::string()>& why);
  std::string rolling();
  std::string unsettled();
  std::string disagreement();
  std::string wrong_times(test::TestHost& leader, const View& view);
  std::string unsettled_tasks(const View& view);
  std::string unsettled_roles(const View& view, const PeersNow& peers);
  std::string unsettled_role(const View& view, const PeersNow& peers, test::TestHost& host);
  std::string unsettled_node(const View& view, test::TestHost& host);
  void check_promises();

  std::vector<Problem> present_problems();
  void check_no_problem();
  void suffer_outages();
  void check_outages(const std::function<void()>& meanwhile);
  std::set<std::string> serving();

  Plan plan_;
  const bool is_healthy_;
  SeededRng rng_;
  test::TestSwarm swarm_;
  FaultTable faults_ = no_faults();
  std::vector<Asked> asked_;
  std::vector<Reading> readings_;
  std::set<std::string> there_;    // services that were acknowledged
  std::set<std::string> removed_;  // those that somebody asked to remove, perhaps before their creator had an answer
  std::set<std::string> refused_;  // and those that must not be
  std::vector<Newcomer> newcomers_;
  std::vector<test::Told> demotions_;  // that users have asked for; those not known to have come to an end
  std::set<std::string> leaving_;      // nodes whose demotion somebody asked for since they were last promoted
  std::string lost_;                   // a manager that is gone for good, until the swarm has forgotten it
  test::Told removal_;                 // what the operator asked for last about it
  std::set<std::string> incomplete_;   // managers that have the state, and not all records yet
  std::uint64_t names_ = 0;
  std::uint64_t answered_ = 0;
  std::uint64_t digest_ = 0;
  std::uint64_t now_ms_ = 0;
  std::optional<std::string> broken_;
};

class HealthySwarm : public WholeSwarm {
 public:
  explicit HealthySwarm(Plan plan) : WholeSwarm{std::move(plan), true} {}
};

}  // namespace skein::sim
