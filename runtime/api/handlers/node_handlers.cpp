#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_list.h"
#include "runtime/api/json/node_json.h"
#include "runtime/query/live_nodes.h"
#include "runtime/query/object_filter.h"

namespace skein {
namespace {

Result<Response> list_nodes(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const auto filter = ObjectFilter::parse(Aggregate::node, request.target.query.get("filters"));
  if (!filter) return filter.refusal();
  std::vector<NodePtr> nodes;
  for (const Object& each : read(**gateway, [&](const View& view) { return filter->select(view); }))
    nodes.push_back(each.as<Node>());
  const std::string leader = (*gateway)->leader_id();
  JsonList out;
  for (const NodePtr& node : with_reachability(std::move(nodes), **gateway)) out.add(node_to_json(*node, leader));
  return std::move(out).response();
}

Result<NodePtr> find_node(Gateway& gateway, const Request& request) {
  return read(gateway, [&](const View& view) { return view.find_node(request.capture("id")); });
}

Result<Response> inspect_node(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto node = find_node(**gateway, request);
  if (!node) return node.refusal();
  return json_response(node_to_json(*with_reachability({*node}, **gateway).front(), (*gateway)->leader_id()));
}

Result<Response> update_node(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto revision = revision_of(request);
  if (!revision) return revision.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  auto node = find_node(**gateway, request);
  if (!node) return node.refusal();
  ReadFault fault;
  Command command;
  UpdateNode& wish = *command.mutable_update_node();
  wish.set_node_id((*node)->id());
  wish.set_expected_revision(*revision);
  *wish.mutable_spec() = node_spec_from_json(JsonReader{*body, "NodeSpec", fault});
  if (auto fine = fault.result(); !fine) return fine.refusal();
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(200);
}

Result<Response> remove_node(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto node = find_node(**gateway, request);
  if (!node) return node.refusal();
  Command command;
  command.mutable_remove_node()->set_node_id((*node)->id());
  command.mutable_remove_node()->set_force(request.target.query.flag("force"));
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(200);
}

}  // namespace

ApiHandlers node_handlers() {
  return {
      {{"GET", "/nodes", "node ls", Effect::read}, list_nodes},
      {{"GET", "/nodes/{id}", "node inspect", Effect::read, kById}, inspect_node},
      {{"POST", "/nodes/{id}/update", "node update", Effect::command, kById, Body::json}, update_node},
      {{"DELETE", "/nodes/{id}", "node rm", Effect::command, kById}, remove_node},
  };
}

}  // namespace skein
