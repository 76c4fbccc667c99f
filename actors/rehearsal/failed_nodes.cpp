#include "actors/rehearsal/failed_nodes.h"

#include "actors/plan/placement/constraint.h"
#include "events/domain/spec/constraint_expression.h"

namespace skein::outage {
namespace {

// "zone=b" and "zone==b" mean "node.labels.zone==b".
std::string as_constraint(std::string word) {
  const std::size_t equals = word.find('=');
  const bool has_operator = word.compare(equals, 2, "==") == 0 || (equals > 0 && word[equals - 1] == '!');
  if (!has_operator) word.insert(equals, "=");
  return word.starts_with("node.") || word.starts_with("engine.") ? word : "node.labels." + word;
}

Result<NodeIds> nodes_named(const View& view, const std::string& word) {
  if (word.empty()) return invalid("--fail needs a node, a label or \"each\"");
  if (word.find('=') == std::string::npos) {
    const Result<NodePtr> node = view.find_node(word);
    if (!node) return node.refusal();
    return NodeIds{(*node)->id()};
  }
  Placement placement;
  placement.add_constraints(as_constraint(word));
  if (const auto parsed = constraint::parse(placement.constraints(0)); !parsed)
    return invalid("invalid --fail " + word + ": " + parsed.refusal().text);
  const plan::Constraints constraints{placement};
  NodeIds ids;
  for (const NodePtr& node : view.nodes())
    if (constraints.satisfied_by(*node)) ids.insert(node->id());
  if (ids.empty()) return Refusal{Errc::not_found, "no node matches " + placement.constraints(0)};
  return ids;
}

}  // namespace

Result<std::vector<NodeIds>> failures_named(const View& view, const std::vector<std::string>& words) {
  if (words.size() > kFailWordsMax)
    return invalid("--fail can be given at most " + std::to_string(kFailWordsMax) + " times");
  NodeIds together;
  bool in_turn = false;
  for (const std::string& word : words) {
    in_turn = in_turn || word == "each";
    if (word == "each") continue;
    Result<NodeIds> named = nodes_named(view, word);
    if (!named) return named.refusal();
    together.merge(*named);
  }
  std::vector<NodeIds> failures;
  for (const NodePtr& node : view.nodes())
    if (in_turn && node->status().state() == NodeStatus::READY && !together.contains(node->id()))
      failures.emplace_back(together).insert(node->id());
  if (failures.empty() && together.empty()) return Refusal{Errc::not_found, "no node is ready"};
  if (failures.empty()) failures.push_back(together);
  return failures;
}

}  // namespace skein::outage
