// Finds out whether a swarm works, by asking managers at known addresses.
//
// An answer proves that it works. No answer proves nothing: the managers may be out of reach, or have other addresses.
// Threads: any; blocks until all have answered, 7 s at most, or until `client` is stopped.
#pragma once
#include <string>
#include <vector>

#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

// The addresses of those `managers` that are part of a working majority. `roots_pem`: the roots of their swarm.
std::vector<std::string> working_managers(EnrollClient& client, const std::vector<wire::ManagerAddress>& managers,
                                          const std::string& roots_pem);

}  // namespace skein
