#include "tests/netmesh/swarm_lab.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <ldns/ldns.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "netmesh/kernel/links.h"
#include "netmesh/kernel/sandboxes.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/network_steps.h"

namespace skein::mesh {
namespace {

void must(const Result<void>& result) { CHECK(static_cast<bool>(result), result ? "" : result.refusal().text); }

std::string network_id(int number) { return fmt::format("n{:011}networkidentif", number); }

Link port(const std::string& master) {
  Link link;
  link.master = master;
  return link;
}

// A bridge's ports forward a moment after they have a carrier.
void wait_for_wires(Links& links) {
  for (int attempt = 0; attempt < 60'000; ++attempt) {
    const auto seen = links.links();
    const bool ready = std::all_of(seen->begin(), seen->end(), [](const auto& entry) {
      return entry.second.master != "lan" || entry.second.forwarding;
    });
    if (ready) return;
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
}

}  // namespace

struct SwarmLab::Node {
  int number = 0;
  std::string netns;
  std::string root;
  std::unique_ptr<KernelPlane> plane;
  NetworkSteps steps;
  std::vector<std::string> last_steps;
};

SwarmLab::SwarmLab(Lab& lab, int nodes, std::string balancer, std::chrono::seconds keeps_reading)
    : lab_{lab}, balancer_{std::move(balancer)}, keeps_reading_{keeps_reading} {
  auto links = Links::open();
  must(links->make_bridge("lan"));
  must(links->add_address(*links->index_of("lan"), std::string{kClientAddress} + "/24"));
  must(links->set_up("lan"));
  const Sandboxes hosts{lab.root() + "/hosts"};
  for (int number = 1; number <= nodes; ++number) {
    auto node = std::make_unique<Node>();
    node->number = number;
    const std::string name = fmt::format("node{}", number);
    must(hosts.make(name));
    node->netns = hosts.path_of(name);
    node->root = lab.root() + "/" + name;
    const int netns = ::open(node->netns.c_str(), O_RDONLY | O_CLOEXEC);
    must(links->make_veth(
        {"port" + std::to_string(number), "wire", netns, fmt::format("02:00:00:00:01:{:02x}", number), "lab"}));
    ::close(netns);
    lab.in(node->netns, [&] {
      auto inside = Links::open();
      must(inside->add_address(*inside->index_of("wire"), node_address(number) + "/24"));
      must(inside->set_up("wire"));
    });
    must(links->dress("port" + std::to_string(number), port("lan")));
    open(*node);
    MeshNode& known = *state_.add_nodes();
    known.set_id(node_id(number));
    known.set_addr(node_address(number));
    nodes_.push_back(std::move(node));
  }
  wait_for_wires(*links);
}

SwarmLab::~SwarmLab() {
  for (auto& node : nodes_) {
    lab_.in(node->netns, [&] {
      must(node->plane->clear());
      node->plane.reset();
    });
  }
}

void SwarmLab::open(Node& node) {
  lab_.in(node.netns, [&] {
    KernelPlane::Options options{node.root + "/exec", node.root + "/data", {}, balancer_, lab_.root() + "/resolv.conf"};
    options.keeps_reading = keeps_reading_;
    auto plane = KernelPlane::open(std::move(options));
    CHECK(static_cast<bool>(plane), plane ? "" : plane.refusal().text);
    node.plane = *std::move(plane);
  });
}

void SwarmLab::restart(int node) {
  Node& one = *nodes_[static_cast<std::size_t>(node - 1)];
  lab_.in(one.netns, [&] { one.plane.reset(); });
  open(one);
}

std::string SwarmLab::node_id(int node) const { return fmt::format("node{}", node); }
std::string SwarmLab::node_address(int node) const { return fmt::format("10.9.1.{}", node); }
std::string SwarmLab::node_netns(int node) const { return nodes_[static_cast<std::size_t>(node - 1)]->netns; }
std::string SwarmLab::overlay_netns(int node, int network) const {
  return nodes_[static_cast<std::size_t>(node - 1)]->root + "/exec/netns/" + overlay_space(network_id(network));
}
std::vector<std::string> SwarmLab::last_steps(int node) const {
  return nodes_[static_cast<std::size_t>(node - 1)]->last_steps;
}
std::string SwarmLab::address(int number, int network) const {
  return fmt::format("10.0.{}.{}", network, number % kNextLife);
}
std::string SwarmLab::netns(int number) const {
  const Node& node = *nodes_[static_cast<std::size_t>(home_.at(number) - 1)];
  return node.root + "/exec/netns/" + task_id(number).str();
}

Network& SwarmLab::add_network(int number, const std::string& name, bool encrypted) {
  Network& network = *state_.add_networks();
  network.set_id(network_id(number));
  network.mutable_spec()->set_name(name);
  network.mutable_spec()->set_ingress(number == 0);
  network.set_vni(4096 + static_cast<std::uint32_t>(number));
  if (encrypted) network.mutable_spec()->add_driver_options()->set_key("encrypted");
  IpamConfig& ipam = *network.add_ipam();
  ipam.set_subnet(fmt::format("10.0.{}.0/24", number));
  ipam.set_gateway(fmt::format("10.0.{}.1", number));
  return network;
}

void SwarmLab::add_network_with_ipv6(int number, const std::string& name) {
  add_network(number, name);
  with_ipv6_.insert(number);
}

std::string SwarmLab::six(int network, int last) const {
  return network == 0 ? fmt::format("fd00::{}/64", last) : fmt::format("fd00:0:0:{}::{}/64", network, last);
}

void SwarmLab::forget_network(const std::string& name) {
  auto& all = *state_.mutable_networks();
  all.erase(std::find_if(all.begin(), all.end(), [&](const Network& one) { return one.spec().name() == name; }));
}

void SwarmLab::set_keys(const std::vector<std::uint32_t>& numbers) {
  state_.clear_keys();
  for (const std::uint32_t number : numbers) {
    NetworkKey& key = *state_.add_keys();
    key.set_number(number);
    key.set_key(fmt::format("the network key with number {:03}", number));
  }
}

MeshService& SwarmLab::add_service(const std::string& name, const std::vector<int>& networks, bool vip) {
  MeshService& service = *state_.add_services();
  service.set_id("service-" + name);
  service.set_name(name);
  networks_of_[name] = networks;
  const int last = 200 + state_.services_size();
  for (const int network : networks) {
    if (!vip || network == 0) continue;
    VirtualIp& address = *service.add_virtual_ips();
    address.set_network_id(network_id(network));
    address.set_addr(fmt::format("10.0.{}.{}/24", network, last));
    if (!with_ipv6_.contains(network)) continue;
    VirtualIp& sixth = *service.add_virtual_ips();
    sixth.set_network_id(network_id(network));
    sixth.set_addr(six(network, last));
  }
  return service;
}

void SwarmLab::publish(const std::string& service, std::uint32_t published, std::uint32_t target,
                       PortConfig::Protocol protocol) {
  for (MeshService& one : *state_.mutable_services()) {
    if (one.name() == service) *one.add_ports() = ingress_port(published, target, protocol);
  }
}

void SwarmLab::unpublish(std::uint32_t published) {
  const auto has_it = [published](const PortConfig& port) { return port.published_port() == published; };
  for (MeshService& service : *state_.mutable_services()) {
    auto& ports = *service.mutable_ports();
    ports.erase(std::remove_if(ports.begin(), ports.end(), has_it), ports.end());
  }
}

void SwarmLab::add_task(int node, int number, const std::string& service) {
  home_[number] = node;
  MeshTask& task = *state_.add_tasks();
  task.set_id(task_id(number).str());
  task.set_service_id("service-" + service);
  task.set_node_id(node_id(node));
  task.set_name(fmt::format("{}.{}.{}", service, number, task.id()));
  task.add_names(fmt::format("host{}", number));
  task.set_serving(true);
  for (const int network : networks_of_.at(service)) {
    TaskNetwork& attachment = *task.add_networks();
    attachment.set_network_id(network_id(network));
    attachment.add_addresses(address(number, network) + "/24");
    if (with_ipv6_.contains(network)) attachment.add_addresses(six(network, number % kNextLife));
    if (network != 0) attachment.add_aliases(service + "-alias");
  }
}

MeshTask& SwarmLab::task(int number) {
  auto& tasks = *state_.mutable_tasks();
  const auto found = std::find_if(tasks.begin(), tasks.end(),
                                  [&](const MeshTask& task) { return task.id() == task_id(number).str(); });
  CHECK(found != tasks.end());
  return *found;
}

void SwarmLab::remove_task(int number) {
  auto& tasks = *state_.mutable_tasks();
  tasks.erase(std::remove_if(tasks.begin(), tasks.end(),
                             [&](const MeshTask& task) { return task.id() == task_id(number).str(); }),
              tasks.end());
  home_.erase(number);
}

void SwarmLab::ask_at(int number, const std::string& nameserver) { nameservers_[number] = nameserver; }
void SwarmLab::serve(int number, bool serving) { task(number).set_serving(serving); }

WantedNetwork SwarmLab::wanted_by(Node& node) {
  WantedNetwork wanted;
  wanted.generation = generation_;
  wanted.state = node.steps.next(state_);
  wanted.node_id = node_id(node.number);
  for (const auto& [number, home] : home_) {
    if (home != node.number) continue;
    wanted.sandboxes.push_back(sandbox(number));
    const MeshTask& known = task(number);
    wanted.sandboxes.back().networks.assign(known.networks().begin(), known.networks().end());
    if (const auto port = ports_.find(number); port != ports_.end())
      wanted.sandboxes.back().ports.push_back(port->second);
    if (const auto server = nameservers_.find(number); server != nameservers_.end())
      wanted.sandboxes.back().dns.add_nameservers(server->second);
  }
  return wanted;
}

std::vector<std::string> SwarmLab::problems(int node) {
  state_.set_index(++generation_);
  Node& one = *nodes_[static_cast<std::size_t>(node - 1)];
  std::vector<std::string> found;
  lab_.in(one.netns, [&] { found = one.plane->apply(wanted_by(one))->problems; });
  return found;
}

void SwarmLab::apply() {
  state_.set_index(++generation_);
  for (auto& node : nodes_) {
    const WantedNetwork wanted = wanted_by(*node);
    lab_.in(node->netns, [&] {
      const auto seen = node->plane->apply(wanted);
      CHECK(static_cast<bool>(seen), seen ? "" : seen.refusal().text);
      EXPECT_TRUE(seen->problems.empty()) << "node " << node->number << ": " << testing::PrintToString(seen->problems);
      EXPECT_EQ(seen->index, generation_);
      for (const SandboxSeen& one : seen->sandboxes) EXPECT_TRUE(one.missing.empty());
      node->last_steps = node->plane->last_steps();
    });
  }
}

std::size_t SwarmLab::objects_left() {
  std::size_t left = 0;
  for (auto& node : nodes_) {
    lab_.in(node->netns, [&] {
      must(node->plane->clear());
      left += Links::open()->links()->size() - 2;  // lo, wire
      left += Sandboxes{node->root + "/exec/netns"}.list()->size();
    });
  }
  return left;
}

std::vector<std::string> balancers() {
  std::vector<std::string> all{"nftables"};
  if (std::getenv("SKEIN_TEST_IPVS") != nullptr) all.emplace_back("ipvs");
  return all;
}

namespace {

// Sends the query and reads one answer, by either way. Empty: there was none in time.
std::string exchange(Lab& lab, const std::string& netns, std::string query, bool tcp) {
  std::string answer(65537, '\0');
  int socket = -1;
  lab.in(netns, [&] { socket = ::socket(AF_INET, (tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0); });
  const timeval patience{20, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  sockaddr_in server{};
  server.sin_family = AF_INET;
  server.sin_port = htons(53);
  ::inet_pton(AF_INET, kDnsAddress, &server.sin_addr);
  if (tcp) query = std::string{static_cast<char>(query.size() >> 8U), static_cast<char>(query.size())} + query;
  ssize_t size = -1;
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&server), sizeof server) == 0 &&
      ::send(socket, query.data(), query.size(), MSG_NOSIGNAL) > 0) {
    size = ::recv(socket, answer.data(), answer.size(), 0);
  }
  ::close(socket);
  answer.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  return tcp && answer.size() > 2 ? answer.substr(2) : answer;
}

}  // namespace

std::vector<std::string> look_up(Lab& lab, const std::string& netns, const std::string& name, bool tcp, bool pointer,
                                 bool v6) {
  ldns_pkt* asked = nullptr;
  const auto type = pointer ? LDNS_RR_TYPE_PTR : v6 ? LDNS_RR_TYPE_AAAA : LDNS_RR_TYPE_A;
  CHECK(ldns_pkt_query_new_frm_str(&asked, name.c_str(), type, LDNS_RR_CLASS_IN, LDNS_RD) == LDNS_STATUS_OK);
  ldns_pkt_set_id(asked, 4711);
  std::uint8_t* bytes = nullptr;
  std::size_t size = 0;
  CHECK(ldns_pkt2wire(&bytes, asked, &size) == LDNS_STATUS_OK);
  const std::string answer = exchange(lab, netns, {reinterpret_cast<const char*>(bytes), size}, tcp);
  LDNS_FREE(bytes);
  ldns_pkt_free(asked);
  ldns_pkt* reply = nullptr;
  const auto* data = reinterpret_cast<const std::uint8_t*>(answer.data());
  if (ldns_wire2pkt(&reply, data, answer.size()) != LDNS_STATUS_OK) return {"no answer"};
  std::vector<std::string> found;
  if (ldns_pkt_get_rcode(reply) == LDNS_RCODE_NXDOMAIN) found.emplace_back("NXDOMAIN");
  if (ldns_pkt_get_rcode(reply) == LDNS_RCODE_SERVFAIL) found.emplace_back("SERVFAIL");
  const ldns_rr_list* records = ldns_pkt_answer(reply);
  for (std::size_t i = 0; i < ldns_rr_list_rr_count(records); ++i) {
    char* text = ldns_rdf2str(ldns_rr_rdf(ldns_rr_list_rr(records, i), 0));
    found.emplace_back(text);
    LDNS_FREE(text);
  }
  ldns_pkt_free(reply);
  std::sort(found.begin(), found.end());
  return found;
}

}  // namespace skein::mesh
