// The report of a failure, from the states before and after it (outage_rehearsal.h). Pure.
#pragma once
#include <string>

#include "actors/rehearsal/outage.h"
#include "events/views/view.h"

namespace skein::outage {

struct Failure {
  const View& given;   // the real cluster: what runs where
  const View& before;  // the copy at rest, without the failure: what the cluster is about to run anyway
  const Facts& facts;
  const NodeIds& failed;
};

bool lacks_majority(const Failure& failure);
Report report_without_leader(const Failure& failure);  // nothing is replaced
Report report_of(const Failure& failure, const View& after);

}  // namespace skein::outage
