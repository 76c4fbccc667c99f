#include "actors/agent/network_attachments.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "events/base/check.h"

namespace skein {

NetworkAttachments::NetworkAttachments(std::vector<AttachedContainer> standing) {
  for (AttachedContainer& container : standing) attached_[container.id()] = std::move(container);
}

std::future<Result<NetworkAttachments::Networks>> NetworkAttachments::request(AttachedContainer container) {
  const std::lock_guard lock{mutex_};
  const std::string id = container.id();
  const auto [request, fresh] = requests_.try_emplace(id, Request{std::move(container), {}});
  CHECK(fresh, "two requests for the networks of one container");
  auto answer = request->second.answer.get_future();
  if (closed_) refuse_all();
  return answer;
}

bool NetworkAttachments::set_aliases(const AttachedContainer& container) {
  const std::lock_guard lock{mutex_};
  const auto known = attached_.find(container.id());
  if (known == attached_.end()) return false;
  bool has_changed = false;
  for (TaskNetwork& network : *known->second.mutable_networks()) {
    const auto now = std::ranges::find(container.networks(), network.network_id(), &TaskNetwork::network_id);
    const auto& aliases = (now == container.networks().end() ? TaskNetwork::default_instance() : *now).aliases();
    if (std::ranges::equal(aliases, network.aliases())) continue;
    *network.mutable_aliases() = aliases;
    has_changed = true;
  }
  return has_changed;
}

void NetworkAttachments::close() {
  const std::lock_guard lock{mutex_};
  closed_ = true;
  refuse_all();
}

void NetworkAttachments::refuse_all() {
  for (auto& [id, request] : std::exchange(requests_, {}))
    request.answer.set_value(Refusal{Errc::unavailable, "the node is shutting down"});
}

void NetworkAttachments::withdraw(const std::string& id) {
  const std::lock_guard lock{mutex_};
  requests_.erase(id);
}

bool NetworkAttachments::forget(const std::string& id) {
  const std::lock_guard lock{mutex_};
  auto request = requests_.extract(id);
  if (!request.empty()) request.mapped().answer.set_value(Refusal{Errc::not_found, "No such container: " + id});
  node_networks_.erase(id);
  return attached_.erase(id) > 0 || !request.empty();
}

std::vector<AttachedContainer> NetworkAttachments::all() const {
  const std::lock_guard lock{mutex_};
  std::map<std::string, AttachedContainer> told = attached_;
  for (const auto& [id, request] : requests_) told[id] = request.container;
  std::vector<AttachedContainer> out;
  for (auto& [id, container] : told) out.push_back(std::move(container));
  return out;
}

std::vector<Network> NetworkAttachments::node_networks_of(const std::string& id) const {
  const std::lock_guard lock{mutex_};
  const auto found = node_networks_.find(id);
  return found == node_networks_.end() ? std::vector<Network>{} : found->second;
}

// The leader answers each report for all its containers. An answer to an earlier report has another number of networks.
bool NetworkAttachments::is_for_earlier_report(const wire::AttachAnswer& answer) const {
  const auto request = requests_.find(answer.id());
  return request != requests_.end() && answer.code() == 0 &&
         answer.networks_size() != request->second.container.networks_size();
}

void NetworkAttachments::answered(const wire::AttachAnswer& answer) {
  const std::lock_guard lock{mutex_};
  if (is_for_earlier_report(answer)) return;
  auto request = requests_.extract(answer.id());
  if (answer.code() != 0) {
    const Refusal refusal{static_cast<Errc>(answer.code()), answer.text()};
    if (request.empty())
      return spdlog::warn("agent: network attachment lost container={} error={:?}", answer.id(), refusal.text);
    return request.mapped().answer.set_value(refusal);
  }
  if (request.empty()) return;  // told again in a new session
  AttachedContainer& container = request.mapped().container;
  *container.mutable_networks() = answer.networks();
  attached_[answer.id()] = container;
  node_networks_[answer.id()].assign(answer.node_networks().begin(), answer.node_networks().end());
  request.mapped().answer.set_value(Networks{answer.networks().begin(), answer.networks().end()});
}

}  // namespace skein
