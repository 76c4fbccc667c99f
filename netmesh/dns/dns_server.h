// The DNS server of every sandbox of this node: 127.0.0.11:53 inside, UDP and TCP (rules lead it to kDnsPort).
//
// One thread for all of them: its sockets were opened inside the sandboxes, its questions to the outside go from the
// node's own namespace. What the swarm knows (dns_names.h) is answered from memory, shuffled, with a short life; the
// rest is forwarded to the task's own nameservers or the node's, and fails for tasks without a way outside.
// A sandbox must be left before it is removed: a socket keeps its namespace alive.
// All functions are called from one thread. know() and change() return when they are in effect.
#pragma once
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "netmesh/base/dns_listener.h"
#include "netmesh/dns/dns_forwarder.h"
#include "netmesh/dns/dns_names.h"
#include "netmesh/plan/bridge_networks.h"

namespace skein::mesh {

// Whose questions these are.
struct DnsAsker {
  std::vector<std::string> networks;              // ids, in the order of its interfaces
  std::vector<std::string> nameservers;           // of its spec; empty: the node's
  bool outside = true;                            // may ask them
  std::map<std::string, std::string> links = {};  // what this one alone may call others, in lower case -> their name
  bool operator==(const DnsAsker&) const = default;
};
DnsAsker asker_of(const WantedSandbox& sandbox, const BridgeNetworks& own);

struct DnsSockets {
  UniqueFd datagrams, listener;
};
Result<DnsSockets> open_dns_sockets();  // in the calling thread's namespace

class DnsServer {
 public:
  explicit DnsServer(std::string resolv_conf) : resolv_conf_{std::move(resolv_conf)} {}

  void know(std::shared_ptr<const DnsNames> names);
  // Takes ownership of the sockets. REQUIRES that the space is not attended.
  void attend(const std::string& space, DnsAsker asker, int datagrams, int listener);
  void change(const std::string& space, DnsAsker asker);  // of one that is attended
  void leave(const std::string& space);
  void stop_listening();  // questions that have been read are still answered

 private:
  struct Sandbox;
  using SandboxPtr = std::shared_ptr<Sandbox>;
  using Reply = DnsListener::Reply;

  void answer(const SandboxPtr& sandbox, const std::string& query, bool by_tcp, Reply reply);
  void forward(const SandboxPtr& sandbox, const std::string& query, bool by_tcp, Reply reply);

  const std::string resolv_conf_;
  std::shared_ptr<const DnsNames> names_;  // of the loop's thread, like all below
  std::map<std::string, SandboxPtr> sandboxes_;
  std::mt19937 random_{std::random_device{}()};
  DnsForwarder forwarder_{loop_};
  EventLoop loop_;  // last: its thread uses all of the above
};

}  // namespace skein::mesh
