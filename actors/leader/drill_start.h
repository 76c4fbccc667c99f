// DrillStart: removes the nodes of the real cluster from the log of a drill (actors/plan/node/drill.h).
//
// Until they are gone no node may have a session, because it would learn their addresses, and send them the packets of
// its overlays and the greetings of its volumes. Used on the leadership actor's thread; for one term.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "actors/base/messages.h"

namespace skein {

class DrillStart {
 public:
  using AskNode = std::function<void(const AskAggregate&)>;
  DrillStart(const LeaderSeed& seed, std::string node_id, std::uint64_t drill_since, AskNode ask);

  void follow(const FoldedRecord& record);
  bool is_over() const { return outside_.empty(); }

 private:
  void remove_if_worker(const Node& node) const;

  const std::string node_id_;
  const AskNode ask_;
  std::set<std::string> outside_;
};

}  // namespace skein
