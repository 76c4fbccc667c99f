// Services and tasks as Docker shows them. Pure; any thread.
#pragma once
#include <functional>
#include <vector>

#include "events/views/view.h"
#include "runtime/api/json/json_out.h"
#include "runtime/query/joins.h"

namespace skein {

struct ServiceShow {
  bool defaults = false;                  // insertDefaults=true
  const ServiceCounts* counts = nullptr;  // status=true
};
Json service_to_json(const Service& service, const ServiceShow& show);

Json task_to_json(const JoinedTask& joined);

}  // namespace skein
