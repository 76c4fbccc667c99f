// Several peers whose disks are slow, or were restored from an older copy.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/events/raft/machine.h"

namespace skein::raft {
namespace {

class SlowPeers {
 public:
  // One peer for each time of a flush, in ticks: "a", "b" and so on.
  SlowPeers(const std::vector<unsigned>& flush_ticks, std::uint64_t seed) {
    Config config;
    config.election_ticks = 5;
    config.heartbeat_ticks = 2;
    for (char id = 'a'; const unsigned ticks : flush_ticks) flush_ticks_[config.voters.emplace_back(1, id++)] = ticks;
    for (const std::string& id : config.voters) {
      config.id = id;
      machines.try_emplace(id, config, seed * 10 + machines.size());
    }
  }

  void pass(unsigned ticks) {
    for (unsigned tick = 0; tick < ticks; ++tick) {
      for (auto& [id, machine] : machines) {
        if (machine.up()) machine.raft().tick(0);
        if (machine.flushing()) ++flushing_[id];
      }
      for (int hop = 0; hop < 10; ++hop) exchange();
    }
  }

  Machine* leader() {
    for (auto& [id, machine] : machines)
      if (machine.up() && machine.raft().role() == Role::leader) return &machine;
    return nullptr;
  }

  std::map<std::string, Machine> machines;

 private:
  void exchange() {
    std::vector<Message> sent;
    for (auto& [id, machine] : machines) {
      if (machine.up()) machine.collect(sent);
      if (!machine.flushing() || flushing_[id] < flush_ticks_[id]) continue;
      machine.flush(sent);
      flushing_[id] = 0;
    }
    for (const Message& message : sent) {
      Machine& receiver = machines.at(message.to());
      EXPECT_TRUE(!receiver.up() || receiver.raft().step(message));
    }
  }

  std::map<std::string, unsigned> flush_ticks_, flushing_;
};

TEST(DiskFaults, ALeaderIsElectedAlthoughAFlushTakesLongerThanTheTimeout) {
  for (const std::vector<unsigned>& ticks : {std::vector{30U},
                                             {30, 30},
                                             {0, 30},
                                             {5, 5, 5},
                                             {30, 30, 30},
                                             {0, 30, 30},
                                             {8, 8, 60},
                                             {0, 9, 30, 60},
                                             {30, 30, 30, 30, 30}})
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
      SlowPeers peers{ticks, seed};
      peers.pass(500);
      ASSERT_NE(peers.leader(), nullptr) << testing::PrintToString(ticks) << ", seed " << seed;
      EXPECT_FALSE(peers.leader()->handed_out.empty());
    }
}

TEST(DiskFaults, UncommittedRecordsOfAnOlderDiskAreReplaced) {
  SlowPeers peers{{0, 0, 0}, 1}, copy{{0, 0, 0}, 1};
  for (SlowPeers* each : {&peers, &copy}) each->pass(50);
  Machine &old = *peers.leader(), &older = *copy.leader();
  std::vector<Message> lost;
  ASSERT_TRUE(older.raft().propose(std::vector<Record>(9, draft("uncommitted"))));
  older.settle(lost);
  older.crash();
  old.crash();
  peers.pass(50);
  old.restart();
  ASSERT_TRUE(peers.leader()->raft().propose({draft("committed")}));
  peers.pass(50);
  old.crash();
  old = std::move(older);
  old.restart();
  peers.pass(50);
  ASSERT_EQ(old.handed_out.size(), peers.leader()->handed_out.size());
  EXPECT_EQ(label_of(*old.handed_out.back()), "committed");
}

}  // namespace
}  // namespace skein::raft
