// What the leader's commands need, except for the facts in admission.h. Owned by LeaderActors, which outlives them.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/base/network_messages.h"
#include "actors/base/peer_table.h"

namespace skein {

struct CommandParts {
  std::string node_id;  // this manager's
  WorldPtr world;
  LeadLog log;
  LeadershipActor self;
  NetworksActor networks;
  std::shared_ptr<const PeerTable> table;
  std::uint64_t* last_ticket = nullptr;          // not reset between terms: a late result matches no newer proposal
  std::function<void(const AskAggregate&)> ask;  // has the aggregate's actor decide
  std::function<ServiceActor(const std::string&)> service_actor;  // null if it does not exist
  std::function<void(std::function<void(const View&)>)> read;     // LeaderSeed's
};

}  // namespace skein
