// OutageRehearsal: what happens to a cluster if some of its nodes fail at once and do not return.
//
// A first copy (virtual_copy.h) finishes what the cluster is doing anyway. For each failure, another copy starts from
// that result; in it the failed nodes are down and silent. Threads: one, which is no actor's.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "actors/rehearsal/outage.h"
#include "events/base/result.h"
#include "events/views/view.h"

namespace skein::outage {

// The names and ids for Facts::images.
std::vector<std::string> images_to_locate(const View& view);

class OutageRehearsal {
 public:
  // `state` must outlive the result. Nodes that are not ready in it count as down. Refused: as run_to_rest().
  static Result<OutageRehearsal> start(const View& state, Facts facts);

  Result<Report> fail(const NodeIds& failed);  // REQUIRES: they are nodes of the state

 private:
  OutageRehearsal(const View& state, Facts facts, Snapshot settled);

  const View* state_;
  Facts facts_;
  Snapshot settled_;
  View before_;  // of settled_
};

}  // namespace skein::outage
