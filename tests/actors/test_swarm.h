// TestSwarm: a whole swarm in one thread, on virtual time, from one seed: every node with all its actors, a network
// that loses and delays, processes that die. The code is the one that ships; only clock, chance, disk, wires,
// containers and kernel are data.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/actors/test_host.h"

namespace skein::test {

using Told = std::shared_ptr<std::optional<Outcome>>;
using std::chrono::milliseconds;

class TestSwarm {
 public:
  struct Plan {
    std::uint64_t seed = 1;
    bool any_order = false;
    std::uint64_t records_for_snapshot = 50'000;  // as ManagerParts has it
    std::function<void(TestHost&)> prepare = {};  // called for each new machine
  };
  explicit TestSwarm(Plan plan);
  TestSwarm() : TestSwarm(Plan{}) {}
  ~TestSwarm();

  void found(std::size_t managers);                    // node1 founds, the others join, until all vote
  TestHost& add();                                     // one more machine; it does not run yet
  void join(TestHost& host, NodeRole role = MANAGER);  // with a token of that role, until it is accepted; starts it
  // What the manager `by` does once the log has it: the newcomer starts with a certificate and who the managers are.
  void let_in(TestHost& host, TestHost& by);
  void lose(TestHost& host);  // the machine and its disk; who has it must forget it
  void update(const std::string& node, const std::function<void(NodeSpec&)>& edit);
  void snapshot_every(std::uint64_t records);

  WallTime true_time() const { return clock_.now(); }
  void pass(milliseconds time);
  // CHECKs that it comes true within `at_most`; returns after how long it did.
  milliseconds pass_until(const std::string& what, const std::function<bool()>& so,
                          milliseconds at_most = milliseconds{20'000});

  TestHost& host(std::size_t number) { return *hosts_.at(number - 1); }  // from 1
  std::vector<std::unique_ptr<TestHost>>& hosts() { return hosts_; }
  TestHost* leader();  // nullptr: nobody leads whom a quorum follows
  std::vector<std::string> voters();

  Told submit(TestHost& at, Command command);
  Outcome done(TestHost& at, Command command);
  // Reads at `at` behind a barrier. The refusal if there is no leader.
  Result<void> read(TestHost& at, const std::function<void(const View&)>& reader);

  // All that run have folded the same log to the same state; nobody gave up.
  void expect_agreement();

  FakeNet net;

 private:
  class SwarmClock final : public Clock {
   public:
    explicit SwarmClock(const milliseconds& passed) : passed_{passed} {}
    WallTime now() const override;

   private:
    const milliseconds& passed_;
  };
  TestHost* find_manager(const TestHost& asks, Rng& rng);

  Plan plan_;
  milliseconds now_{0};
  SwarmClock clock_{now_};
  std::vector<std::unique_ptr<TestHost>> hosts_;
  std::uint64_t machines_ = 0;  // that there ever were
  std::uint64_t commands_ = 0;
};

Command create_service(const std::string& name);
Command joining(const TestHost& host, NodeRole role);

}  // namespace skein::test
