#include "runtime/query/usage_answers.h"

#include <algorithm>
#include <memory>
#include <string>

namespace skein {
namespace {

constexpr std::size_t kUsageAnswerBytesMax = std::size_t{4} << 20U;

// What a node says is bounded, since it may be any worker.
Result<NodeUsage> read_node_usage(LogInflow& inflow, std::chrono::steady_clock::time_point deadline) {
  std::string bytes;
  for (bool has_ended = false; !has_ended;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto lines = inflow.next(std::max(left, std::chrono::milliseconds{0}));
    if (!lines) return Refusal{Errc::unavailable, "it did not answer in time"};
    if (!lines->error().empty()) return Refusal{Errc::unavailable, lines->error()};
    for (const wire::TaskLogLine& line : lines->lines()) bytes += line.text();
    has_ended = lines->end();
    if (bytes.size() > kUsageAnswerBytesMax || (!has_ended && lines->lines().empty()))
      return invalid("its answer is too long");
  }
  NodeUsage usage;
  if (!usage.ParseFromString(bytes)) return invalid("its answer cannot be read");
  return usage;
}

// Empty: it can be asked.
std::string why_no_usage(const Node& node, bool has_leader) {
  if (node.status().state() != NodeStatus::READY) return "it is down";
  return has_leader ? "" : "the swarm has no leader";
}

}  // namespace

std::vector<Result<NodeUsage>> ask_nodes_for_usage(Gateway& gateway, const std::vector<UsageQuestion>& questions,
                                                   std::chrono::milliseconds wait) {
  const bool has_leader = !gateway.leader_id().empty();
  std::vector<std::unique_ptr<LogInflow>> inflows;
  for (const auto& [node, request] : questions) {
    wire::LogOrder order;
    order.set_node_id(node->id());
    order.set_usage(request.SerializeAsString());
    inflows.push_back(why_no_usage(*node, has_leader).empty() ? gateway.read_logs(order) : nullptr);
  }
  const auto deadline = std::chrono::steady_clock::now() + wait;
  std::vector<Result<NodeUsage>> answers;
  answers.reserve(questions.size());
  for (std::size_t at = 0; at < questions.size(); ++at)
    answers.push_back(inflows[at] ? read_node_usage(*inflows[at], deadline)
                                  : Result<NodeUsage>{invalid(why_no_usage(*questions[at].node, has_leader))});
  return answers;
}

}  // namespace skein
