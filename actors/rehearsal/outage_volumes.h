// What a failure means for the volumes of the driver `skein` whose owners fail. Pure.
#pragma once
#include "actors/rehearsal/outage_findings.h"

namespace skein::outage {

// `after`: nullptr if no manager leads.
void add_volume_findings(const Failure& failure, const View* after, Report& report);

}  // namespace skein::outage
