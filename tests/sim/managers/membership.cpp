// Who takes part in a simulated swarm: what operators change about it, and the managers that they lose.
#include <algorithm>

#include "tests/sim/managers/whole_swarm.h"

namespace skein::sim {

using test::TestHost;

namespace {

constexpr std::size_t kMachinesMax = 8;

bool is_under_way(const test::Told& told) {
  return !told->has_value() || static_cast<Errc>((*told)->code()) == Errc::outcome_unknown;
}

Command with_role(const Node& node, NodeRole role) {
  Command command;
  UpdateNode& update = *command.mutable_update_node();
  update.set_node_id(node.id());
  update.set_expected_revision(node.revision());
  *update.mutable_spec() = node.spec();
  update.mutable_spec()->set_role(role);
  return command;
}

}  // namespace

void WholeSwarm::change_membership(TestHost& at) {
  const std::uint64_t what = rng_.below(10);
  if (what < 3 && swarm_.hosts().size() < kMachinesMax) return add_machine(at);
  if (what < 6 && !is_healthy_ && may_lose_a_manager()) return lose_manager();
  change_role(at);
}

// ---- roles ---------------------------------------------------------------------------------------------------------

// Not a demotion while a manager is lost: who is careful replaces that one first, and so keeps the quorum.
void WholeSwarm::change_role(TestHost& at) {
  TestHost& host = *swarm_.hosts()[rng_.below(swarm_.hosts().size())];
  NodePtr node;
  at.read([&](const View& view) { node = view.node(host.id()); });
  const bool demotes = node && node->spec().role() == MANAGER;
  if (!node || (demotes && (!lost_.empty() || !all_know_another(host.id())))) return;
  if (is_healthy_ && !demotes && host.manages()) return;  // it would restart as a voter: a real outage
  struck(!demotes ? "worker promoted" : &host == swarm_.leader() ? "leader demoted" : "manager demoted", host);
  ask(at, with_role(*node, demotes ? WORKER : MANAGER), {}, {});
  leaving_.erase(host.id());
  if (!demotes) return;
  leaving_.insert(host.id());
  demotions_.push_back(asked_.back().told);
}

// Who is away while all managers that it knows are replaced does not find it again (docs/dev/design/managers.md).
bool WholeSwarm::all_know_another(const std::string& manager) {
  const auto stays = [&](const std::string& id) {
    const TestHost* const host = find(id);
    return id != manager && host != nullptr && host->manages() && !leaving_.contains(id);
  };
  const auto& hosts = swarm_.hosts();
  const auto other = [&](const auto& host) { return host->id() != manager && host->manages(); };
  if (std::ranges::none_of(hosts, other)) return true;  // the last one: it is refused
  return std::ranges::all_of(hosts, [&](const auto& host) {
    const auto known = [&](const wire::ManagerAddress& each) { return stays(each.node_id()); };
    return host->life() == 0 || stays(host->id()) || std::ranges::any_of(host->managers, known);
  });
}

// ---- newcomers -----------------------------------------------------------------------------------------------------

void WholeSwarm::add_machine(TestHost& at) {
  TestHost& host = swarm_.add();
  prepare(host);
  const NodeRole role = chance(50) ? MANAGER : WORKER;
  struck(role == MANAGER ? "manager joins" : "worker joins", host);
  newcomers_.push_back({&host, role, swarm_.submit(at, test::joining(host, role))});
}

// Who hears nothing tries again with the same key, which is the same node.
void WholeSwarm::let_newcomers_in() {
  std::erase_if(newcomers_, [this](Newcomer& newcomer) {
    TestHost* const by = any_manager();
    if (by == nullptr) return false;
    bool known = false;
    by->read([&](const View& view) { known = view.node(newcomer.host->id()) != nullptr; });
    if (newcomer.told->has_value() && (*newcomer.told)->code() == 0 && known) {
      swarm_.let_in(*newcomer.host, *by);
      return true;
    }
    if (chance(5)) newcomer.told = swarm_.submit(*by, test::joining(*newcomer.host, newcomer.role));
    return false;
  });
}

// ---- managers that are lost for good -------------------------------------------------------------------------------

// Raft stands the loss of one of three if the others come back, and if nobody is taken out before the lost one is. So:
// all managers run and agree who leads, and no demotion is under way.
bool WholeSwarm::may_lose_a_manager() {
  TestHost* const leader = swarm_.leader();
  if (leader == nullptr || !lost_.empty() || !demotions_.empty()) return false;
  const PeersPtr now = leader->peers();
  bool calm = now->peers.size() >= 3;
  leader->read([&](const View& view) {
    for (const PeerNow& peer : now->peers) {
      TestHost* const host = find(peer.id);
      const NodePtr node = view.node(peer.id);
      calm = calm && peer.voter && node && node->spec().role() == MANAGER && host != nullptr && host->manages() &&
             host->peers()->term == now->term && host->peers()->leader == now->leader;
    }
  });
  return calm;
}

// The first machine stays: it is the one that always takes tasks.
void WholeSwarm::lose_manager() {
  std::vector<TestHost*> managers;
  for (const auto& host : swarm_.hosts())
    if (host->manages() && host != swarm_.hosts().front() && all_know_another(host->id()))
      managers.push_back(host.get());
  if (managers.empty()) return;
  TestHost& host = *managers[rng_.below(managers.size())];
  struck("manager lost for good", host);
  lost_ = host.id();
  removal_.reset();
  swarm_.lose(host);
}

// As docs/user/nodes.md says: demoted, then removed by force, each as often as it takes.
void WholeSwarm::replace_lost_manager() {
  if (lost_.empty()) return;
  if (removal_ && removal_->has_value()) {
    const auto code = static_cast<Errc>((*removal_)->code());
    if (code == Errc::ok || code == Errc::not_found) return lost_.clear();
  }
  TestHost* const at = any_manager();
  if (at == nullptr || !chance(20)) return;
  Command demote;
  at->read([&](const View& view) {
    const NodePtr node = view.node(lost_);
    if (node && node->spec().role() == MANAGER) demote = with_role(*node, WORKER);
  });
  if (demote.has_update_node()) {
    swarm_.submit(*at, std::move(demote));
    return;
  }
  Command remove;
  remove.mutable_remove_node()->set_node_id(lost_);
  remove.mutable_remove_node()->set_force(true);
  removal_ = swarm_.submit(*at, std::move(remove));
}

// ---- what came of it -----------------------------------------------------------------------------------------------

void WholeSwarm::look_at_demotions() {
  std::erase_if(demotions_, [this](const test::Told& told) {
    if (!is_under_way(told) && static_cast<Errc>((*told)->code()) == Errc::failed_precondition)
      faults_.struck("demotion refused");
    return !is_under_way(told);
  });
}

void WholeSwarm::look_at_histories() {
  for (const auto& host : swarm_.hosts()) {
    const bool lacks = host->manages() && host->log->first() > LogIndex{1};
    if (lacks) incomplete_.insert(host->id());
    if (lacks || incomplete_.erase(host->id()) == 0 || !host->manages()) continue;
    struck("older records came later", *host);
  }
}

}  // namespace skein::sim
