// EntryProxy: the HTTP proxy of this node, which serves the routes from the leader (events/proto/routes.proto).
// A port: no CAF here. Threads: any; no call blocks.
#pragma once
#include <functional>
#include <memory>

#include "events/proto/routes.pb.h"

namespace skein {

class EntryProxy {
 public:
  virtual ~EntryProxy() = default;

  // Reports about later changes go to `report`, from any thread. Empty: there is no session; the proxy keeps serving.
  using Report = std::function<void(RouteReport)>;
  virtual void report_to(Report report) = 0;
  // The first changes of a session are complete.
  virtual void apply(std::shared_ptr<const RouteChanges> changes) = 0;
  // This node is not in a swarm: the proxy ends.
  virtual void clear() = 0;
};

}  // namespace skein
