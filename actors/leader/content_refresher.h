// ContentRefresher: updates the services whose secrets or configs have a new version, unless a client does so first.
//
// `docker stack deploy` updates files first and services afterwards, and each service is to be rolled out once. So this
// waits: briefly for further files to change, and longer for a service of a stack that is being deployed. Which
// services are due follows from the state (events/domain/file_versions.h), so a new leader only waits again.
// Part of the leadership actor; used on its thread only.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "actors/leader/admission.h"
#include "actors/leader/command_parts.h"
#include "actors/leader/service_commands.h"

namespace skein {

inline constexpr std::chrono::seconds kRefreshAlone{2};      // after a change that is not part of a deployment
inline constexpr std::chrono::seconds kRefreshOthers{5};     // after any other change, for services outside its stack
inline constexpr std::chrono::seconds kRefreshDeployed{20};  // after the last step of the stack's deployment

class ContentRefresher {
 public:
  ContentRefresher(const CommandParts& parts, const Admission& admission, ServiceCommands& services);
  ContentRefresher(const ContentRefresher&) = delete;
  ContentRefresher& operator=(const ContentRefresher&) = delete;

  void follow(const Record& record);  // after the admission has followed it

 private:
  struct Wait {
    std::set<std::string> services;  // ids
    std::set<std::string> steps;     // ids of the objects whose change has prolonged it; each does so once
    std::uint64_t timer = 0;
  };

  void file_issued(Aggregate kind, const std::string& id, bool alone);
  void service_deployed(const std::string& id);
  void wait_for(const Service& service, const File& file, bool alone);
  void prolong(const std::string& key, const std::string& step, std::chrono::seconds delay);
  void refresh(const std::string& service_id);

  const CommandParts& parts_;
  const Admission& admission_;
  ServiceCommands& services_;
  std::map<std::string, Wait> waits_;  // by "stack NAME" or by service id
  std::uint64_t timers_ = 0;
};

}  // namespace skein
