#include "runtime/api/remote/node_connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/base/text_encoding.h"

namespace skein {
namespace {

constexpr std::size_t kNodeErrorBytesMax = 512;

std::string shown_name_of(const Node& node) {
  return node.description().hostname().empty() ? node.id() : node.description().hostname();
}

}  // namespace

Result<std::unique_ptr<NodeConnection>> NodeConnection::open(Gateway& gateway, const std::string& node_id,
                                                             const Caller& caller) {
  NodePtr node;
  gateway.read([&](const View& view) { node = view.node(node_id); });
  if (!node) return Refusal{Errc::unavailable, "node " + node_id + " is not a part of the swarm"};
  if (node->status().state() == NodeStatus::DOWN)
    return Refusal{Errc::unavailable, "node " + shown_name_of(*node) + " is down"};
  return std::make_unique<NodeConnection>(gateway, *node, caller);
}

NodeConnection::NodeConnection(Gateway& gateway, const Node& node, const Caller& caller) : name_{shown_name_of(node)} {
  wire::LogOrder order;
  order.set_node_id(node.id());
  order.mutable_connect()->set_principal(caller.principal);
  order.mutable_connect()->set_acting_as(caller.acting_as);
  inflow_ = gateway.read_logs(std::move(order));
  inflow_->on_arrival([arrived = arrived_] { arrived->signal(); });
  arrived_->signal();
}

Result<bool> NodeConnection::receive(std::chrono::milliseconds wait) {
  if (has_ended_) return failure("the connection has ended");
  arrived_->clear();
  const auto message = inflow_->next(wait);
  if (!message) return false;
  arrived_->signal();  // there may be more
  has_answered_ = true;
  has_ended_ = message->end();
  under_way_ -= std::min<std::uint64_t>(under_way_, message->input_taken());
  for (const wire::TaskLogLine& line : message->lines()) received_ += line.text();
  if (!message->error().empty()) return failure(bounded_text(message->error(), kNodeErrorBytesMax));
  return true;
}

void NodeConnection::send(std::string_view bytes) {
  CHECK(bytes.size() <= room());
  under_way_ += bytes.size();
  for (std::size_t at = 0; at < bytes.size(); at += kLogMessageBytes)
    inflow_->send(std::string{bytes.substr(at, kLogMessageBytes)});
}

Refusal NodeConnection::failure(std::string_view what) const {
  return {Errc::unavailable, fmt::format("node {}: {}", name_, what)};
}

}  // namespace skein
