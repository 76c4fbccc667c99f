// An overlay with so many tasks that sweeps do not list its entries, over a real kernel.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <random>
#include <string>
#include <thread>

#include "actors/plan/network/swarm_networks.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/lab.h"

namespace skein::mesh {
namespace {

// All its tasks are on other nodes.
class LargeOverlay {
 public:
  static constexpr unsigned kTasks = 600;

  explicit LargeOverlay(Lab& lab) : lab_{lab} {
    KernelPlane::Options options{lab.root() + "/exec", lab.root() + "/data", {}, "nftables"};
    options.keeps_reading = std::chrono::hours{1};
    plane_ = *KernelPlane::open(std::move(options));
    Network& network = *changes_->add_networks();
    network.set_id(kId);
    network.set_vni(4097);
    network.add_ipam()->set_subnet("10.20.0.0/16");
    wanted_.node_id = "0";
    set_node(0, kNodeAddress);
    for (unsigned node = 1; node <= kOtherNodes; ++node) set_node(node, fmt::format("10.9.1.{}", node));
    for (unsigned number = 0; number < kTasks; ++number) put_task(number);
    apply_changes();
  }
  ~LargeOverlay() { EXPECT_TRUE(plane_->clear()); }
  LargeOverlay(const LargeOverlay&) = delete;
  LargeOverlay& operator=(const LargeOverlay&) = delete;

  void change() {
    const unsigned number = pick(kTasks + 50);
    if (pick(8) == 0) {
      set_node(1 + pick(kOtherNodes), fmt::format("10.9.2.{}", 1 + pick(200)));
    } else if (pick(3) == 0) {
      changes_->add_tasks_gone(std::to_string(number));
      homes_.erase(number);
    } else {
      put_task(number);
    }
    apply_changes();
  }

  void sweep() {
    const Result<NetworkSeen> seen = plane_->apply(wanted_);
    ASSERT_TRUE(seen) << seen.refusal().text;
    EXPECT_THAT(seen->problems, testing::IsEmpty());
  }

  void delete_entries() {
    lab_.in(netns(), [] { ASSERT_TRUE(Routing::open()->remove(*Routing::open()->neighbours())); });
  }

  bool has_right_entries() {
    Neighbours expected, found;
    for (const auto& [number, node] : homes_) {
      const Ipv4 address = *Ipv4::parse(address_of_task(number));
      expected.macs[{kOverlayVxlan, address.text()}] = mac_of(address);
      expected.forwards[{kOverlayVxlan, mac_of(address)}] = *Ipv4::parse(nodes_.at(node));
    }
    lab_.in(netns(), [&found] { found = *Routing::open()->neighbours(); });
    return found == expected;
  }

 private:
  static constexpr const char* kId = "large";
  static constexpr unsigned kOtherNodes = 5;
  static std::string address_of_task(unsigned number) {
    return fmt::format("10.20.{}.{}", 1 + number / 256, number % 256);
  }
  std::string netns() const { return lab_.root() + "/exec/netns/" + overlay_space(kId); }
  unsigned pick(unsigned limit) { return static_cast<unsigned>(random_() % limit); }

  void set_node(unsigned number, const std::string& address) {
    MeshNode& node = *changes_->add_nodes();
    node.set_id(std::to_string(number));
    node.set_addr(nodes_[number] = address);
  }

  void put_task(unsigned number) {
    MeshTask& task = *changes_->add_tasks();
    task.set_id(std::to_string(number));
    task.set_service_id(std::to_string(pick(20)));
    task.set_node_id(std::to_string(homes_[number] = 1 + pick(kOtherNodes)));
    task.add_networks()->set_network_id(kId);
    task.mutable_networks(0)->add_addresses(address_of_task(number) + "/16");
  }

  void apply_changes() {
    changes_->set_index(++wanted_.generation);
    wanted_.state = std::make_shared<const SwarmNetworks>(wanted_.state->with({changes_}));
    changes_ = std::make_shared<NetworkChanges>();
    sweep();
  }

  Lab& lab_;
  std::unique_ptr<KernelPlane> plane_;
  WantedNetwork wanted_{.sandboxes = {}, .state = std::make_shared<const SwarmNetworks>()};
  std::shared_ptr<NetworkChanges> changes_ = std::make_shared<NetworkChanges>();
  std::map<unsigned, std::string> nodes_;  // their addresses
  std::map<unsigned, unsigned> homes_;     // task -> node
  std::mt19937 random_{1};
};

TEST(LargeOverlayTest, HasTheRightEntriesAfterEachChange) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    LargeOverlay overlay{lab};
    for (int step = 0; step < 60; ++step) {
      ASSERT_TRUE(overlay.has_right_entries()) << step;
      overlay.change();
    }
  });
}

TEST(LargeOverlayTest, APeriodicSweepRestoresDeletedEntries) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    LargeOverlay overlay{lab};
    overlay.delete_entries();
    ASSERT_FALSE(overlay.has_right_entries());
    std::this_thread::sleep_for(std::chrono::seconds{1});  // the least pause between two listings of so many tasks
    overlay.sweep();
    EXPECT_TRUE(overlay.has_right_entries());
  });
}

}  // namespace
}  // namespace skein::mesh
