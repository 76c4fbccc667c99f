#include "runtime/swarm/reachable_managers.h"

#include <cstddef>
#include <future>

namespace skein {

std::vector<std::string> working_managers(EnrollClient& client, const std::vector<wire::ManagerAddress>& managers,
                                          const std::string& roots_pem) {
  std::vector<std::future<Result<void>>> asked;
  asked.reserve(managers.size());
  for (const wire::ManagerAddress& manager : managers)
    asked.push_back(std::async(std::launch::async, [&] { return client.find_majority(manager.addr(), roots_pem); }));
  std::vector<std::string> working;
  for (std::size_t i = 0; i < managers.size(); ++i)
    if (asked[i].get()) working.push_back(managers[i].addr());
  return working;
}

}  // namespace skein
