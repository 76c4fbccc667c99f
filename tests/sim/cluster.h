// Cluster: managers, their clients and an operator on a bad network with bad disks, all from one seed, in one thread,
// on virtual time. After every step the witnesses look at the manager that moved; then the faults end, and within a
// bound everybody must have an answer, one must lead, and all states must be equal. At last the history of the clients
// is checked to be linearizable.
//
// Not every fault strikes in every run: the seed also draws which ones do and how hard (Groce et al., "Swarm testing").
// A violation is a text, not a test failure: the tests of broken cores want to see one. docs/dev/design/simulation.md.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/fault_table.h"
#include "tests/sim/history.h"
#include "tests/sim/host.h"
#include "tests/sim/invariants.h"
#include "tests/sim/timeline.h"

namespace skein::sim {

struct Plan {
  std::uint64_t seed = 1;
  std::uint64_t steps = 6000;                     // before the faults end
  std::function<void(const std::string&)> trace;  // told all that happens, if set
};

class Cluster {
 public:
  explicit Cluster(Plan plan);

  std::optional<std::string> run();  // what was violated; nullopt: nothing

  std::uint64_t digest() const { return digest_; }  // of all that happened: equal for two runs of one seed
  const FaultTable& faults() const { return faults_; }
  std::uint64_t answered() const { return answered_; }  // operations of clients
  std::uint64_t records() const { return newest_era().witness.committed().value(); }
  static FaultTable no_faults();

 private:
  struct Machine {  // a manager and what it has to put up with
    std::unique_ptr<Host> host;
    std::uint64_t life = 0;  // of its process: timers of an earlier one mean nothing
    Time tick = 0;           // how long its clock takes for one
    Time paused_until = 0;
    Time slow_until = 0;  // its disk
    Time full_until = 0;
    std::optional<FaultyLog::Fault> flush_fails;  // the next one
    bool damaged = false;                         // its disk lies: it may stop at any read and for ever
    bool gone = false;                            // taken out of the cluster and switched off
    raft::MachineWitness witness;
  };
  using Work = std::function<void(Machine&)>;
  struct Client {
    Operation doing;
    std::uint64_t command = 0;  // 0: idle
    std::uint64_t tries = 0;    // an earlier one's timer means nothing
  };
  struct Odds {  // in a thousand letters, or elections
    std::uint64_t lose = 0, twice = 0, late = 0, damage = 0, young_leader_dies = 0;
  };
  struct Trouble {
    void (Cluster::*strike)() = nullptr;
    std::uint64_t weight = 0;
  };

  // cluster.cpp: time, machines, letters
  bool chance(std::uint64_t in_a_thousand) { return rng_.below(1000) < in_a_thousand; }
  template <class Make>
  void say(Make text) {
    if (plan_.trace) plan_.trace(text());
  }
  void struck(const char* fault, const std::string& whom);
  Machine& add_machine(const std::string& id, std::vector<std::string> voters);
  void start(const std::string& id);
  void kill(const std::string& id, Host::Fate fate);
  void carry_out(const std::string& id, const Work& what);
  void carry_out_at(Time when, const std::string& id, Work what);
  void tick(const std::string& id);
  void settle(const std::string& id);
  void begin_write(const std::string& id);
  void end_write(const std::string& id);
  void post(raft::Message message);
  void deliver(const raft::Message& message, bool damaged);
  void send_picture(const std::string& from, const std::string& to);
  void look(const std::string& id, const Output& out);
  void complain(const Result<void>& verdict);
  void break_down(const std::string& what);

  // clients.cpp
  void begin_any(std::size_t client);
  void begin(std::size_t client, const std::string& key, bool change);
  void ask(std::size_t client);
  void ask_again(std::size_t client, Time when);
  void end(std::size_t client);
  void answer(const std::string& at, const Answer& answer);

  // new_cluster.cpp: the operator forces one, and the managers that it leaves behind come back
  struct Era {  // what belongs to one beginning of the cluster (events/base/epoch.h)
    raft::ClusterWitness witness;
    std::map<LogIndex, std::uint64_t> states;  // digest of the registers at each index, as first seen
  };
  Era& era_of(Term term);
  const Era& newest_era() const { return eras_.rbegin()->second; }
  void force_new_cluster();
  void look_at_replacement(const std::string& id);
  void put_log_aside(const std::string& id);
  bool is_anybody_unaware() const;

  // trouble.cpp: what the seed has in store
  void draw_troubles();
  void strike();
  std::string any_up();
  std::string leader() const;
  void crash();
  void kill_leader_in_batch();
  bool dies_in_batch(const std::string& id, Output& out);
  void kill_young_leader(const std::string& id);
  Host::Fate any_fate() { return Host::Fate{static_cast<unsigned char>(rng_.below(3))}; }
  void pause();
  void drift();
  void drift(const std::string& id);
  void slow_disk();
  void full_disk();
  void fail_flush();
  void rot();
  void cut_link();
  void cut_off_leader();
  void split();
  void mend_later();
  void hand_over();
  void compact();
  void change_membership();
  static bool knows_its_part(const raft::Raft& leader, const std::string& peer);
  void change_peers(raft::Raft& leader);
  std::string damaged() const;
  std::string newcomer();
  bool may_damage(const std::string& id) const;

  // healing.cpp
  void heal();
  void pass_until(const std::string& what, const std::function<bool()>& so);
  bool idle() const;
  bool agreed() const;
  void check_promises();

  Plan plan_;
  SeededRng rng_;
  Timeline timeline_;
  FaultTable faults_ = no_faults();
  Odds odds_;
  std::vector<Trouble> troubles_;
  Time between_troubles_ = 0;
  bool ambush_ = false;  // the next leader that writes clients' records dies of it
  bool healing_ = false;

  std::map<std::string, Machine> machines_;
  std::set<std::pair<std::string, std::string>> cut_;
  std::map<std::pair<std::string, std::string>, std::uint64_t> arrived_;  // newest letter of each link
  std::uint64_t letters_ = 0;

  std::vector<Client> clients_;
  std::map<std::uint64_t, std::size_t> asking_;  // command -> client
  std::uint64_t commands_ = 0;
  std::uint64_t moment_ = 0;
  std::uint64_t answered_ = 0;
  std::vector<Operation> history_;
  std::map<std::uint64_t, std::uint64_t> promised_;  // acknowledged changes, and what was told

  std::map<std::uint64_t, Era> eras_{{0, {}}};
  std::uint64_t digest_ = 0;
  std::optional<std::string> broken_;
};

}  // namespace skein::sim
