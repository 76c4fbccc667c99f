// Finds services by the specs of their tasks, so that a reader need not unpack all tasks. Pure; any thread.
#pragma once
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein {

// The sorted ids of the services with a version for which `holds`. Versions count while a service or a task names them,
// so this includes removed services that still have tasks.
template <class Holds>
std::vector<std::string> owners_of_specs(const View& view, const Holds& holds) {
  std::vector<std::string> ids;
  for (const SpecPtr& version : view.specs())
    if ((ids.empty() || ids.back() != version->service_id()) && holds(version->spec()))
      ids.push_back(version->service_id());
  return ids;
}

}  // namespace skein
