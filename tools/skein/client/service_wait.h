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

// Waits for all at once, and prints docker's progress lines. kFailed: one will not converge (format/progress.h and
// stall.h), most of its requests fail, or a later command has overwritten the change. `quiet`: prints only failures
// and warnings.
int converge(Session& session, const std::vector<AwaitedService>& services, bool quiet = false);

}  // namespace skein::cli
