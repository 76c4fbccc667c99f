#include "actors/plan/service/failover.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "events/domain/node_shutdown.h"
#include "events/domain/reasons.h"
#include "events/domain/spec/owned_volumes.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {

FailoverView::FailoverView(const ServiceSpec& spec, FindNode find_node, std::int64_t now_ns)
    : find_node_{std::move(find_node)},
      now_ns_{now_ns},
      after_ns_{service::failover_after_ns(spec)},
      stop_ns_{node::kStopSignalsSent_ns + node::shutdown_grace_ns(spec.task().container())},
      is_redundant_{spec.replicated().replicas() > 1 && !service::owns_volumes(spec)} {}

bool FailoverView::waits_for(const Node& node) {
  if (node.status().state() != NodeStatus::DOWN) return false;
  const bool may_be_stopping = !is_redundant_ && reasons::of(node.status()) == NodeStatus::WAS_SHUTTING_DOWN;
  if (!after_ns_ && !may_be_stopping) return node.status().early() && !is_redundant_;
  const std::int64_t after_ns = after_ns_.value_or(stop_ns_);
  const std::int64_t give_up_ns = node.down_since_ns() + after_ns;
  if (after_ns == 0 || now_ns_ >= give_up_ns) return false;
  if (look_again_at_ns_ == 0 || give_up_ns < look_again_at_ns_) look_again_at_ns_ = give_up_ns;
  return true;
}

const Node* FailoverView::find(std::string_view id) {
  std::size_t hash = 0;  // ids are random, so their last characters are enough
  for (const char each : id.substr(id.size() - std::min<std::size_t>(id.size(), 3)))
    hash = hash * 37 + static_cast<unsigned char>(each);
  const Node*& found = found_[hash % found_.size()];
  if (found == nullptr || found->id() != id) found = look_up(id);
  return found;
}

const Node* FailoverView::look_up(std::string_view id) {
  const Node* node = find_node_(id);
  if (node == nullptr || !waits_for(*node)) return node;
  const auto [awaited, is_new] = awaited_.try_emplace(node->id(), *node);
  if (is_new) awaited->second.mutable_status()->set_state(NodeStatus::DISCONNECTED);
  return &awaited->second;
}

}  // namespace skein::plan
