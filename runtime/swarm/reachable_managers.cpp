#include "runtime/swarm/reachable_managers.h"

#include <cstddef>

#include "runtime/system/work_pool.h"

namespace skein {

std::vector<std::string> working_managers(EnrollClient& client, const std::vector<wire::ManagerAddress>& managers,
                                          const std::string& roots_pem) {
  std::vector<Result<void>> answers(managers.size());
  run_in_parallel(managers.size(),
                  [&](std::size_t i) { answers[i] = client.find_majority(managers[i].addr(), roots_pem); });
  std::vector<std::string> working;
  for (std::size_t i = 0; i < managers.size(); ++i)
    if (answers[i]) working.push_back(managers[i].addr());
  return working;
}

}  // namespace skein
