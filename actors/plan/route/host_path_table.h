// HostPathTable: which service has each pair of host and path, and which services publish the ports that routes need.
// Part of the leader's admission facts, like PortTable. Not thread-safe.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/types.pb.h"

namespace skein::plan {

class HostPathTable {
 public:
  // Refused: another service has one of its paths; routes would exist beside a published TCP port 80 or 443.
  Result<void> check(const std::string& service_id, const ServiceSpec& spec) const;
  // The service has all that `specs` ask for, and nothing else. Null pointers are skipped.
  void hold(const std::string& service_id, const std::vector<const ServiceSpec*>& specs);

 private:
  struct Holder {
    std::string name;
    std::vector<std::string> host_paths;
  };

  std::map<std::string, std::string> owners_;      // host and path -> service id
  std::map<std::string, Holder> routed_;           // by service id
  std::map<std::string, std::string> publishers_;  // service id -> name
};

}  // namespace skein::plan
