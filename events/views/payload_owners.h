// The payloads that a state needs, with the objects that they belong to. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein {

struct NeededPayload {
  std::string digest;
  std::string owner;  // for people: "secret NAME"
};

std::vector<NeededPayload> needed_payloads(const View& state);  // without registry logins
// Those of services. The specs of old tasks are left out, because they go on naming logins that were erased.
void add_registry_logins(const View& state, std::vector<NeededPayload>& needed);

std::string owners_of(const std::vector<NeededPayload>& payloads);  // the first ten, and the number of the others

}  // namespace skein
