#include "runtime/containers/networks/node_plane.h"

#include <algorithm>
#include <set>

#include "netmesh/plan/allocate.h"
#include "runtime/containers/networks/network_choice.h"
#include "runtime/system/raised_priority.h"

namespace skein {
namespace {

// A sandbox on a network of the swarm that is not an overlay.
struct AddressRequest {
  TaskId task;
  const Network* network = nullptr;
  TaskNetwork* attachment = nullptr;
  bool is_of_service = false;
  bool is_known = false;  // it had its addresses in the last call
};

std::vector<AddressRequest> address_requests(std::vector<WantedSandbox>& sandboxes) {
  std::vector<AddressRequest> requests;
  for (WantedSandbox& sandbox : sandboxes)
    for (const Network& network : sandbox.node_networks)
      for (TaskNetwork& attachment : sandbox.networks)
        if (attachment.network_id() == network.id())
          requests.push_back({sandbox.task, &network, &attachment, !mesh::is_standalone(sandbox)});
  return requests;
}

}  // namespace

std::map<TaskId, NodePlane::Unserved> NodePlane::choose_addresses_in(std::vector<WantedSandbox>& sandboxes) {
  std::vector<AddressRequest> requests = address_requests(sandboxes);
  std::set<std::string> in_use;
  for (AddressRequest& request : requests) {
    in_use.insert(request.network->id());
    const auto known = chosen_.find({request.task, request.network->id()});
    request.is_known = known != chosen_.end();
    if (request.is_known) *request.attachment->mutable_addresses() = known->second.addresses();
  }
  networks_.keep_of_swarm(in_use);
  // Those that have addresses keep them.
  std::ranges::stable_sort(requests, {}, [](const AddressRequest& request) {
    return std::pair{!request.is_known, request.attachment->addresses().empty()};
  });
  chosen_.clear();
  std::map<std::string, std::set<std::string>> taken;
  std::map<TaskId, Unserved> refused;
  for (const AddressRequest& request : requests) {
    const std::string& id = request.network->id();
    const Result<Network> here = networks_.add_of_swarm(*request.network);
    const Result<void> chosen = here ? choose_addresses(*here, taken[id], *request.attachment) : here.refusal();
    if (chosen) {
      for (const std::string& address : request.attachment->addresses()) taken[id].insert(without_length(address));
      chosen_[{request.task, id}] = *request.attachment;
    } else {
      request.attachment->clear_addresses();
      const std::string why = "network " + request.network->spec().name() + ": " + chosen.refusal().text;
      refused.emplace(request.task, Unserved{why, here && request.is_of_service});
    }
  }
  return refused;
}

Result<NetworkSeen> NodePlane::apply(const WantedNetwork& wanted) {
  const RaisedPriority priority;  // otherwise containers start faster than their sandboxes are made, and cores go idle
  WantedNetwork whole = wanted;
  const std::map<TaskId, Unserved> refused = choose_addresses_in(whole.sandboxes);
  whole.own = networks_.all();
  std::erase_if(whole.own, is_config_only);
  Result<NetworkSeen> seen = kernel_.apply(whole);
  if (!seen) return seen;
  for (SandboxSeen& sandbox : seen->sandboxes) {
    if (const auto found = refused.find(sandbox.task); found != refused.end()) {
      const auto& [why, may_wait] = found->second;
      may_wait ? seen->problems.push_back(why) : void(sandbox.refused = why);
    }
    for (auto each = chosen_.lower_bound({sandbox.task, ""});
         each != chosen_.end() && each->first.first == sandbox.task; ++each)
      sandbox.chosen.push_back(each->second);
  }
  return seen;
}

}  // namespace skein
