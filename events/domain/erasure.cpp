#include "events/domain/erasure.h"

#include <algorithm>
#include <string>

namespace skein::erasure {
namespace {

void evolve_outputs(Erasures& erasures, const Event& event, const RecordHead& head) {
  auto& orders = *erasures.mutable_outputs();
  if (!event.values_erased().output().nodes().empty()) {
    OutputErasure& order = *orders.Add() = event.values_erased().output();
    order.set_service_id(event.id());
    order.set_index(head.index);
    order.set_at_ns(head.at_ns);
  }
  for (OutputErasure& order : orders) {
    if (!event.has_node_removed() && !has_carried_out(event.node_described().description(), order)) continue;
    auto& nodes = *order.mutable_nodes();
    if (const auto own = std::ranges::find(nodes, event.id()); own != nodes.end()) nodes.erase(own);
  }
  const auto is_done = [](const OutputErasure& order) { return order.nodes().empty(); };
  orders.erase(std::remove_if(orders.begin(), orders.end(), is_done), orders.end());
}

}  // namespace

Result<Decision> decide(const EraseValues& command) {
  const ValuesErased& erased = command.erased();
  if (!std::ranges::is_sorted(erased.records()) || !std::ranges::is_sorted(erased.versions()) ||
      !std::ranges::is_sorted(erased.error_tasks()))
    return Refusal{Errc::invalid, "the indexes of an erasure must rise"};
  Decision decision;
  *decision.events.emplace_back(event_for(command.service_id())).mutable_values_erased() = erased;
  for (const std::string& task : command.tasks()) decision.events.emplace_back(event_for(task)).mutable_task_reaped();
  return decision;
}

Result<Decision> decide(const Service& state, const EraseValues& command) {
  if (state.spec_version() != command.spec_version())
    return Refusal{Errc::conflict, "service " + command.erased().service() +
                                       " was changed while its values were being erased; type the command again"};
  if (std::ranges::binary_search(command.erased().versions(), state.spec_version()))
    return Refusal{Errc::invalid, "the values of the current spec cannot be erased"};
  return decide(command);
}

Result<Decision> decide(const FinishErasure& command) {
  Decision decision;
  decision.events.emplace_back(event_for(command.node_id())).mutable_erasure_finished()->set_upto(command.upto());
  return decision;
}

void evolve(Erasures& erasures, const Event& event, const RecordHead& head) {
  evolve_outputs(erasures, event, head);
  if (event.has_values_erased()) erasures.add_records(head.index);
  auto& all = *erasures.mutable_finished();
  const auto own = std::ranges::find(all, event.id(), &Erasures::Finished::node_id);
  if (event.has_node_removed() && own != all.end()) all.erase(own);
  if (!event.has_erasure_finished()) return;
  Erasures::Finished& finished = own == all.end() ? *all.Add() : *own;
  finished.set_node_id(event.id());
  finished.set_upto(std::max(finished.upto(), event.erasure_finished().upto()));
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.node_id() < b.node_id(); });
}

bool has_carried_out(const NodeDescription& node, const OutputErasure& order) {
  return node.output_erased_index() >= order.index() && node.output_erased_at_ns() >= order.at_ns();
}

std::uint64_t last_of(const Erasures& erasures) {
  return erasures.records().empty() ? 0 : *erasures.records().rbegin();
}

std::uint64_t finished_on(const Erasures& erasures, std::string_view node_id) {
  for (const Erasures::Finished& finished : erasures.finished())
    if (finished.node_id() == node_id) return finished.upto();
  return 0;
}

}  // namespace skein::erasure
