#include "netmesh/dns/dns_server.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "events/base/ascii.h"
#include "netmesh/dns/dns_message.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

constexpr std::size_t kMostConnections = 64;     // of one sandbox
constexpr std::size_t kMostForwardsOfOne = 256;  // of kMostForwards, so that one task leaves room for the others

sockaddr_in own_address() {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(kDnsPort);
  ::inet_pton(AF_INET, kDnsAddress, &address.sin_addr);
  return address;
}

Result<UniqueFd> listen_here(int kind) {
  UniqueFd socket{::socket(AF_INET, kind | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (!socket) return Refusal{Errc::fault, fmt::format("DNS: {}", std::strerror(errno))};
  const int yes = 1;
  if (kind == SOCK_STREAM) ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const sockaddr_in address = own_address();
  const bool bound = ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  if (bound && (kind == SOCK_DGRAM || ::listen(socket.get(), 64) == 0)) return socket;
  return Refusal{Errc::fault, fmt::format("DNS: bind {}:{}: {}", kDnsAddress, kDnsPort, std::strerror(errno))};
}

}  // namespace

DnsAsker asker_of(const WantedSandbox& sandbox, const BridgeNetworks& own) {
  DnsAsker asker;
  for (const TaskNetwork& network : sandbox.networks) asker.networks.push_back(network.network_id());
  asker.nameservers.assign(sandbox.dns.nameservers().begin(), sandbox.dns.nameservers().end());
  asker.outside = sandbox.egress || way_out(sandbox, own) != nullptr;
  for (const Label& link : sandbox.links) asker.links[lower_case(link.key())] = link.value();
  return asker;
}

struct DnsServer::Sandbox {
  DnsAsker asker;
  std::shared_ptr<DnsListener> listener;
  std::size_t forwards = 0;  // under way
};

void DnsServer::know(std::shared_ptr<const DnsNames> names) {
  loop_.post_and_wait([&] { names_ = std::move(names); });
}

Result<DnsSockets> open_dns_sockets() {
  auto datagrams = listen_here(SOCK_DGRAM);
  if (!datagrams) return datagrams.refusal();
  auto listener = listen_here(SOCK_STREAM);
  if (!listener) return listener.refusal();
  return DnsSockets{*std::move(datagrams), *std::move(listener)};
}

void DnsServer::attend(const std::string& space, DnsAsker asker, int datagrams, int listener) {
  auto sandbox = std::make_shared<Sandbox>();
  sandbox->asker = std::move(asker);
  loop_.post([this, space, sandbox, datagrams, listener] {
    sandboxes_[space] = sandbox;
    const auto on_query = [this, known = std::weak_ptr{sandbox}](const std::string& query, bool by_tcp, Reply reply) {
      if (const SandboxPtr there = known.lock()) answer(there, query, by_tcp, std::move(reply));
    };
    sandbox->listener = DnsListener::start(loop_, {datagrams, listener, kMostConnections, on_query});
  });
}

void DnsServer::stop_listening() {
  loop_.post([this] {
    for (const auto& [space, sandbox] : sandboxes_) sandbox->listener->stop_listening();
  });
}

void DnsServer::change(const std::string& space, DnsAsker asker) {
  loop_.post_and_wait([&] {
    if (const auto found = sandboxes_.find(space); found != sandboxes_.end()) found->second->asker = std::move(asker);
  });
}

void DnsServer::leave(const std::string& space) {
  loop_.post([this, space] {
    const auto found = sandboxes_.find(space);
    if (found == sandboxes_.end()) return;
    found->second->listener->close();
    sandboxes_.erase(found);
  });
}

void DnsServer::answer(const SandboxPtr& sandbox, const std::string& query, bool by_tcp, Reply reply) {
  const auto question = dns_question(query);
  if (!question) return;
  const std::size_t room = by_tcp ? 0 : question->room;
  const auto& networks = sandbox->asker.networks;
  if (names_ != nullptr && question->kind == DnsQuestion::Kind::pointer) {
    const Ipv4 pointed = question->pointed6.empty() ? question->pointed : names_->beside(question->pointed6);
    const auto name = names_->name_of(pointed, networks);
    if (name) return reply(dns_answer(query, DnsOutcome::answered, {}, *name, room));
  } else if (names_ != nullptr) {
    const auto link = sandbox->asker.links.find(lower_case(question->name));
    auto named = names_->find(link == sandbox->asker.links.end() ? question->name : link->second, networks);
    if (named) {
      std::shuffle(named->addresses.begin(), named->addresses.end(), random_);
      std::vector<std::string> answers;  // none: the name is known, but not like that
      if (question->kind == DnsQuestion::Kind::address6 && named->has_six) answers = names_->sixes_of(named->addresses);
      if (question->kind == DnsQuestion::Kind::address) {
        for (const Ipv4 address : named->addresses) answers.push_back(address.text());
      }
      return reply(dns_answer(query, DnsOutcome::answered, answers, {}, room));
    }
  }
  forward(sandbox, query, by_tcp, std::move(reply));
}

void DnsServer::forward(const SandboxPtr& sandbox, const std::string& query, bool by_tcp, Reply reply) {
  if (!sandbox->asker.outside) return reply(dns_answer(query, DnsOutcome::no_such_name, {}, {}, 0));
  if (sandbox->forwards >= kMostForwardsOfOne) return reply(dns_answer(query, DnsOutcome::failed, {}, {}, 0));
  ++sandbox->forwards;
  const auto& own = sandbox->asker.nameservers;
  forwarder_.ask(query, own.empty() ? node_resolvers(resolv_conf_) : own, by_tcp,
                 [sandbox, query, reply = std::move(reply)](const std::string& answer) {
                   --sandbox->forwards;
                   reply(answer.empty() ? dns_answer(query, DnsOutcome::failed, {}, {}, 0) : answer);
                 });
}

}  // namespace skein::mesh
