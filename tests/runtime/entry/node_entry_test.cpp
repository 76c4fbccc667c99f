// NodeEntry with the real HAProxy, in a network namespace of this process.
#include "runtime/entry/node_entry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <future>
#include <random>
#include <set>
#include <sstream>
#include <string>

#include "events/base/files.h"
#include "netmesh/plan/names.h"
#include "runtime/entry/route_options.h"
#include "runtime/system/system_ports.h"

namespace skein::entry {
namespace {

using testing::HasSubstr;
using Lines = std::set<std::string>;

class RealProxy : public testing::Test {
 protected:
  // Before the first thread starts, so that all are in it.
  static void SetUpTestSuite() { ASSERT_EQ(::unshare(CLONE_NEWNET), 0); }

  void SetUp() override {
    ASSERT_NE(::mkdtemp(root.data()), nullptr);
    std::filesystem::create_directory(root + "/netns");
    std::filesystem::create_symlink("/proc/self/ns/net", root + "/netns/" + mesh::overlay_space("ingress"));
    requests = std::make_unique<RequestLog>(root + "/requests", RequestBudget{1 << 20, 60 * kSecondNs}, clock);
    entry = std::make_unique<NodeEntry>(root, *requests);
    changes.set_complete(true);
    changes.set_own_address("127.0.0.1");
    changes.mutable_orders();
    changes.mutable_settings()->set_network_id("ingress");
  }
  void TearDown() override {
    entry.reset();
    requests.reset();
    end_entry_proxy(root);
    std::filesystem::remove_all(root);
  }

  // Sends `changes`, and returns the problem that is reported.
  std::string serve() {
    auto first = std::make_shared<std::promise<RouteReport>>();
    std::future<RouteReport> report = first->get_future();
    entry->report_to([first](const RouteReport& reported) mutable {
      if (const auto once = std::exchange(first, nullptr)) once->set_value(reported);
    });
    changes.set_number(1);
    entry->apply(std::make_shared<RouteChanges>(std::exchange(changes, {})));
    return report.wait_for(std::chrono::seconds{60}) == std::future_status::ready ? report.get().problem()
                                                                                  : "no report";
  }
  std::string ask(const std::string& command) const {
    const HaproxyProcess process{root, gate};
    const Result<std::string> answer = process.ask(process.workers().value_or(Workers{}).current, command);
    return answer ? *answer : answer.refusal().text;
  }
  std::uint64_t reloads() const { return HaproxyProcess{root, gate}.workers().value_or(Workers{}).reloads; }

  // "host/ task weight" for each server that gets requests, by HAProxy's own account.
  Lines served() const {
    std::multimap<std::string, std::string> servers;
    std::istringstream states{ask("show servers state")};
    for (std::string line; std::getline(states, line);) {
      std::istringstream fields{line};
      std::string other, backend, name, admin, weight;
      fields >> other >> backend >> other >> name >> other >> other >> admin >> weight;
      if (admin == "0" && name != kHoldServer) servers.emplace(backend + ":", task_of_server(name) + " " + weight);
    }
    Lines lines;
    std::istringstream map{ask("show map " + std::string{kFolderPath} + kMapFile)};
    for (std::string id, place, backend; map >> id >> place >> backend;) {
      if (place.starts_with(kRouteKeyMark)) continue;
      backend.erase(backend.find(':') + 1);
      lines.insert(place);
      for (auto [at, end] = servers.equal_range(backend); at != end; ++at) lines.insert(place + " " + at->second);
    }
    return lines;
  }
  EntryRoute& add_route(const std::string& key, const std::string& host) {
    EntryRoute& route = *changes.add_routes();
    route.set_key(key);
    route.mutable_spec()->add_hosts(host);
    route.mutable_spec()->add_paths("");
    route.mutable_spec()->set_https(RouteSpec::OPTIONAL);
    return route;
  }
  void add_certificate(const std::string& host, const std::string& pem) {
    changes.add_certificates()->set_host(host);
    changes.mutable_certificates()->rbegin()->set_pem(pem);
  }
  std::string new_pem() const {
    ProcessSpec openssl;
    openssl.argv = {
        find_program("openssl"), "req",  "-x509",        "-newkey", "ed25519", "-nodes", "-subj", "/CN=x", "-keyout",
        root + "/key",           "-out", root + "/chain"};
    EXPECT_TRUE(run(openssl));
    return read_text(root + "/chain") + "\r\n\n" + read_text(root + "/key");
  }

  std::string root = testing::TempDir() + "entry-XXXXXX";
  Gate gate;
  SystemClock clock;
  std::unique_ptr<RequestLog> requests;
  std::unique_ptr<NodeEntry> entry;
  RouteChanges changes;
};

void add_random_targets(EntryRoute& route, std::mt19937& random, Lines& lines) {
  for (int task = 0; task < 4; ++task) {
    if (random() % 2 == 0) continue;
    RouteTarget& target = *route.add_targets();
    target.set_task_id("t" + std::to_string(task));
    target.set_addr("127.0.0.2");
    target.set_port(random() % 2 == 0 ? 80 : 81);
    target.set_weight(static_cast<std::uint32_t>(random() % 3 * 128));
    lines.insert(route.spec().hosts(0) + "/ " + target.task_id() + " " + std::to_string(target.weight()));
  }
}

TEST_F(RealProxy, ServesRandomChangesAndSeldomReloads) {
  std::mt19937 random{38};
  std::map<std::string, Lines> wanted{{"kept", {"kept.test/"}}};  // by key
  add_route("kept", "kept.test");
  for (int step = 0; step < 400; ++step) {
    const std::string number = std::to_string(random() % 5);
    wanted.erase(number);
    if (random() % 3 == 0) {
      changes.add_routes_gone(number);
    } else {
      EntryRoute& route = add_route(number, number + "." + std::to_string(random() % 2));
      wanted[number] = {route.spec().hosts(0) + "/"};
      add_random_targets(route, random, wanted[number]);
    }
    ASSERT_EQ(serve(), "");
    Lines all;
    for (const auto& [key, lines] : wanted) all.insert(lines.begin(), lines.end());
    ASSERT_EQ(served(), all) << "step " << step;
  }
  EXPECT_EQ(reloads(), 1U) << "when the spare backends were used up";
}

TEST_F(RealProxy, CertificatesChangeWithoutAReloadAndABadOneHarmsNoOtherHost) {
  add_route("a", "a.test");
  add_certificate("a.test", new_pem());
  ASSERT_EQ(serve(), "");
  add_certificate("a.test", new_pem());
  add_certificate("*.b.test", new_pem());
  ASSERT_EQ(serve(), "");
  changes.add_certificates_gone("a.test");
  ASSERT_EQ(serve(), "");
  EXPECT_EQ(reloads(), 0U);
  add_certificate("bad.test", "-----BEGIN CERTIFICATE-----\n\ndel map x y\n");
  add_route("c", "c.test");
  EXPECT_THAT(serve(), HasSubstr("the certificate of bad.test is not served"));
  EXPECT_EQ(served(), (Lines{"a.test/", "c.test/"}));
  EXPECT_THAT(ask("show ssl crt-list " + std::string{kFolderPath} + kCertificateList), HasSubstr(" *.b.test"));
}

TEST(RouteOptions, AnAllowedNetworkIsTheLeadingDigitsOfItsAddresses) {
  const auto digits_of = [](const char* cidr) {
    EntryRoute route;
    route.mutable_spec()->add_allowed(cidr);
    Lines digits;
    for (const auto& [key, value] : map_entries("b1", route)) digits.insert(key.substr(key.find('/') + 1));
    return digits;
  };
  const std::string ipv4 = "v4";
  EXPECT_EQ(digits_of("0.0.0.0/0"), Lines{ipv4});
  EXPECT_EQ(digits_of("192.0.2.7/32"), Lines{ipv4 + "c0000207"});
  EXPECT_EQ(digits_of("100.64.0.0/10"), (Lines{ipv4 + "644", ipv4 + "645", ipv4 + "646", ipv4 + "647"}));
  EXPECT_EQ(digits_of("fc00::/7"), (Lines{"v6fc", "v6fd"}));
  EXPECT_EQ(digits_of("::1/128"), Lines{"v6" + std::string(31, '0') + "1"});
}

TEST(TrafficMeter, CountsEachRequestOnceAcrossReloadsAndNewServers) {
  const auto figures = [](int good, int bad) {
    return parse_servers("# pxname,svname,scur,hrsp_2xx,hrsp_5xx,wredis,\nb1,hold,0,0,0,9,\nb1,t_80,0," +
                         std::to_string(good) + "," + std::to_string(bad) + ",1,\n");
  };
  TrafficMeter meter;
  EXPECT_TRUE(meter.increments("b1", figures(100, 10)).empty()) << "they were made before the canary";
  const TaskTraffic next = meter.increments("b1", figures(107, 12)).at(0);
  EXPECT_EQ(next.ShortDebugString(), R"(task_id: "t" requests: 9 failed: 2)");
  meter.restart();
  EXPECT_EQ(meter.increments("b1", figures(500, 0)).at(0).requests(), 501U);
}

}  // namespace
}  // namespace skein::entry
