// RestoreWatch: on a restored manager, asks now and then whether the swarm of its backup works, and passes the answers
// to the role machine.
//
// While the manager gives way, it asks the managers of the backup. After it has replaced that swarm at another address,
// it asks the machine that made the backup. Threads: a pool of its own. Stop `client` before the destructor is called.
#pragma once
#include <chrono>
#include <vector>

#include "runtime/swarm/node_file.h"
#include "runtime/swarm/role_driver.h"
#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

class RestoreWatch {
 public:
  // The references outlive it.
  RestoreWatch(const NodeFile& own, const NodeIdentity& identity, EnrollClient& client, RoleDriver& role);

 private:
  void ask_former_managers();
  void ask_original(std::chrono::seconds silent_for);

  const NodeIdentity& identity_;
  EnrollClient& client_;
  RoleDriver& role_;
  const std::string original_addr_;
  std::vector<wire::ManagerAddress> former_;
  WorkPool asker_{1};
};

}  // namespace skein
