// Catalog messages: to and from the leader's catalog actor. They follow the rules in messages.h.
#pragma once
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/base/messages.h"

namespace skein {

// CatalogChanges, ready to be sent to agents. All nodes share one message.
struct CatalogTold {
  std::shared_ptr<const wire::ToAgent> message;
};
using CatalogListener = serves<void(CatalogTold)>;
// Subscribes a node's session to the catalog: first the whole catalog, then changes. No listener: unsubscribes.
struct FollowCatalog {
  std::string node_id;
  CatalogListener listener;
};
// A node's report of its standalone containers.
struct CatalogReported {
  std::string node_id;
  std::shared_ptr<const wire::FromAgent> message;
};
// The catalog's part of the View, read when the first node subscribes.
struct CatalogRead {
  LogIndex index;
  std::vector<NodePtr> nodes;
  std::vector<ServicePtr> services;
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;  // of services with published ports
  ClusterPtr cluster = {};
};
struct TellFollowers {};

using CatalogActor =
    serves<void(FoldedRecords), void(FollowCatalog), void(CatalogReported), void(CatalogRead), void(TellFollowers)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CatalogTold)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FollowCatalog)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CatalogReported)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CatalogRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TellFollowers)
