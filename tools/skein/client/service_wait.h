// Waits until the cluster has done what commands have asked of services.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace skein::cli {

struct Session;

struct AwaitedService {
  std::string id, shown;
  std::uint64_t index = 0;  // of the record that has created or changed it; 0: there is none
};

// Prints docker's progress lines for one service after the other. kFailed: one will not converge (format/progress.h),
// or a later command has overwritten the change. `quiet`: prints only failures and warnings.
int converge(Session& session, const std::vector<AwaitedService>& services, bool quiet = false);

}  // namespace skein::cli
