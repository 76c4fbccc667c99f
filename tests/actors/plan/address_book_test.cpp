// Addresses of overlay networks: told by example, then by random histories in which no address may have two holders.
#include <gtest/gtest.h>

#include "actors/plan/network/address_book.h"
#include "actors/plan/network/confirmations.h"
#include "events/base/clock.h"
#include "events/base/rng.h"

namespace skein::plan {
namespace {

using Addresses = AddressBook::Addresses;

Network overlay(const std::string& id, const std::string& subnet, const std::string& gateway) {
  Network network;
  network.set_id(id);
  network.mutable_spec()->set_name("name of " + id);
  network.mutable_spec()->set_driver("overlay");
  IpamConfig& ipam = *network.add_ipam();
  ipam.set_subnet(subnet);
  ipam.set_gateway(gateway);
  return network;
}

class AddressBookTest : public testing::Test {
 protected:
  AddressBookTest() { book.set_network(overlay("net", "10.0.1.0/24", "10.0.1.1")); }

  // "10.0.1.2/24 ..." or the refusal.
  std::string give(const std::string& holder, std::vector<std::string> networks = {"net"}, bool v6 = false) {
    const Result<Addresses> given = book.give(holder, networks, v6);
    if (!given) return given.refusal().text;
    std::string text;
    for (const auto& address : *given) text += (text.empty() ? "" : " ") + address.cidr;
    return text;
  }

  AddressBook book;
};

TEST_F(AddressBookTest, GivesOneAfterTheOtherBehindTheGateway) {
  EXPECT_EQ(give("a"), "10.0.1.2/24");
  EXPECT_EQ(give("b"), "10.0.1.3/24");
  EXPECT_EQ(give("a"), "10.0.1.2/24") << "a holder keeps what it has";
}

TEST_F(AddressBookTest, StaysInsideTheRangeAndAwayFromAuxiliaryAddresses) {
  Network network = overlay("small", "10.0.2.0/24", "10.0.2.129");
  network.mutable_ipam(0)->set_ip_range("10.0.2.128/30");
  Label& aux = *network.mutable_ipam(0)->add_aux_addresses();
  aux.set_key("router");
  aux.set_value("10.0.2.130");
  book.set_network(network);
  EXPECT_EQ(give("a", {"small"}), "10.0.2.128/24");
  EXPECT_EQ(give("b", {"small"}), "10.0.2.131/24");
  EXPECT_EQ(give("c", {"small"}), "no available IPv4 addresses on network name of small: its subnet is full");
}

TEST_F(AddressBookTest, AFullNetworkTakesNothingOnTheOthers) {
  book.set_network(overlay("tiny", "10.0.3.0/30", "10.0.3.1"));
  EXPECT_EQ(give("a", {"tiny"}), "10.0.3.2/30");
  EXPECT_EQ(give("b", {"net", "tiny"}), "no available IPv4 addresses on network name of tiny: its subnet is full");
  EXPECT_EQ(give("c"), "10.0.1.3/24") << "10.0.1.2 went back, and is given last";
}

TEST_F(AddressBookTest, GivesIpv6BesideIpv4WhereTheNetworkHasIt) {
  Network network = overlay("six", "10.0.4.0/24", "10.0.4.1");
  network.add_ipam()->set_subnet("fd00:4::/64");
  network.mutable_ipam(1)->set_gateway("fd00:4::1");
  book.set_network(network);
  EXPECT_EQ(give("a", {"net", "six"}, true), "10.0.1.2/24 10.0.4.2/24 fd00:4::2/64");
  EXPECT_EQ(give("b", {"six"}, false), "10.0.4.3/24") << "a node has no use for IPv6 there";
}

TEST_F(AddressBookTest, AnAddressRestsUntilAllNodesKnowOrItsLeaseIsOver) {
  book.set_network(overlay("tiny", "10.0.3.0/30", "10.0.3.1"));
  book.holds("a", {{"tiny", "10.0.3.2/30"}}, 5, 0);
  book.holds("a", {}, 6, kSecondNs);
  EXPECT_FALSE(book.settle(5, 2 * kSecondNs)) << "a node knows the log only up to 5";
  EXPECT_NE(give("b", {"tiny"}), "10.0.3.2/30");
  EXPECT_TRUE(book.settle(6, 2 * kSecondNs));
  EXPECT_EQ(give("b", {"tiny"}), "10.0.3.2/30");

  book.holds("b", {{"tiny", "10.0.3.2/30"}}, 7, 0);
  book.holds("b", {}, 8, kSecondNs);
  EXPECT_FALSE(book.settle(0, AddressBook::kLeaseNs));
  EXPECT_TRUE(book.settle(0, AddressBook::kLeaseNs + kSecondNs)) << "a dead node holds nobody up for ever";
}

TEST_F(AddressBookTest, WhatTheLogNeverShowedGoesBackAndTheRestStays) {
  book.holds("web", {{"net", "10.0.1.9/24"}}, 5, 0);
  book.set_network(overlay("tiny", "10.0.3.0/30", "10.0.3.1"));
  EXPECT_EQ(give("web", {"net", "tiny"}), "10.0.1.9/24 10.0.3.2/30");
  book.put_back("web");
  EXPECT_EQ(give("other", {"tiny"}), "10.0.3.2/30");
  EXPECT_EQ(give("web"), "10.0.1.9/24");
}

TEST_F(AddressBookTest, ANewLeaderGoesOnFarBehindWhatItFinds) {
  book.set_network(overlay("unused", "10.0.5.0/24", "10.0.5.1"));
  book.set_network(overlay("tiny", "10.0.3.0/29", "10.0.3.1"));
  book.holds("a", {{"net", "10.0.1.40/24"}, {"tiny", "10.0.3.2/29"}}, 5, 0);
  book.leave_gaps();
  EXPECT_EQ(give("b"), "10.0.1.168/24") << "10.0.1.41 may have been let go a moment ago";
  EXPECT_EQ(give("b", {"unused"}), "10.0.5.2/24");
  EXPECT_EQ(give("b", {"tiny"}), "10.0.3.6/29");
}

// A log of what tasks hold, seen by a book that gives, is refused, forgets and starts anew. Whatever happens, no two
// holders share an address, and in the end nothing has leaked.
class BookWorld {
 public:
  explicit BookWorld(std::uint64_t seed) : rng{seed} { start(); }

  void start() {
    book = AddressBook{};
    book.set_network(overlay("net", "10.0.1.0/28", "10.0.1.1"));
    for (const auto& [holder, addresses] : log) book.holds(holder, addresses, index, now);
  }
  void step() {
    now += kSecondNs / 4;
    ++index;
    const std::string holder = "task" + std::to_string(rng.below(20));
    const std::uint64_t dice = rng.below(100);
    if (dice < 50 && !log.contains(holder)) {
      const Result<Addresses> given = book.give(holder, {"net"}, false);
      if (!given) return;
      if (dice < 10) return book.put_back(holder);
      log[holder] = *given;
      book.holds(holder, *given, index, now);
    } else if (dice < 90 && log.erase(holder) > 0) {
      book.holds(holder, {}, index, now);
    } else if (dice == 99) {
      start();
    }
    book.settle(index - rng.below(5), now);
  }
  bool unique() const {
    std::set<std::string> seen;
    for (const auto& [holder, addresses] : log)
      if (!seen.insert(addresses.front().cidr).second) return false;
    return true;
  }

  SeededRng rng;
  AddressBook book;
  std::map<std::string, Addresses> log;
  std::uint64_t index = 10;
  std::int64_t now = 0;
};

TEST(AddressBookProperty, NoAddressHasTwoHoldersAndNothingLeaks) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    BookWorld world{seed};
    for (int i = 0; i < 400; ++i) {
      world.step();
      ASSERT_TRUE(world.unique()) << "seed " << seed << " step " << i;
    }
    for (const auto& [holder, addresses] : world.log) world.book.holds(holder, {}, ++world.index, world.now);
    world.book.settle(world.index, world.now);
    for (int i = 0; i < 13; ++i)  // 16 less network, gateway and broadcast
      ASSERT_TRUE(world.book.give("last" + std::to_string(i), {"net"}, false)) << "seed " << seed << ": leaked";
    ASSERT_FALSE(world.book.give("one too many", {"net"}, false)) << "seed " << seed;
  }
}

TEST(ConfirmationsTest, TheSlowestNodeThatWasToldSomethingCounts) {
  Confirmations confirmations;
  EXPECT_EQ(confirmations.all_true_to(9), 9U);
  confirmations.told("a", 5);
  confirmations.told("b", 7);
  confirmations.confirmed("a", 5);
  EXPECT_EQ(confirmations.all_true_to(9), 0U);
  confirmations.confirmed("b", 6);
  EXPECT_EQ(confirmations.all_true_to(9), 6U);
  confirmations.confirmed("b", 7);
  EXPECT_EQ(confirmations.all_true_to(9), 9U) << "who knows all that concerns it is true to the newest index";
  confirmations.told("a", 10);
  confirmations.gone("a");
  EXPECT_EQ(confirmations.all_true_to(10), 10U);
}

TEST(ConfirmationsTest, AnIndexOfALongerLogConfirmsNothing) {
  Confirmations confirmations;
  confirmations.told("a", 5);
  confirmations.confirmed("a", 500);
  EXPECT_EQ(confirmations.all_true_to(9), 0U);
  confirmations.confirmed("a", 5);
  confirmations.told("a", 9);
  EXPECT_EQ(confirmations.all_true_to(9), 5U);
}

}  // namespace
}  // namespace skein::plan
