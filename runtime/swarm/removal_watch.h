// RemovalWatch: finds out whether this node was removed before the swarm replaced its root certificate.
//
// A removed node is told so when it asks for a session. After a rotation, TLS refuses it before that. It can still
// verify managers whose certificates date from the rotation, so it asks them without a certificate of its own.
// Threads: any, and a pool of its own. Stop `client` before close() is called.
#pragma once
#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "runtime/swarm/role_driver.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

class RemovalWatch {
 public:
  struct Parts {  // the references outlive it
    const NodeIdentity& identity;
    EnrollClient& client;
    RoleDriver& role;
    std::function<void(const Refusal& why)> on_removed;
  };
  explicit RemovalWatch(Parts parts) : parts_{std::move(parts)} {}

  void leader_is_missing();  // may be called often; does not block
  void close() { asker_.close(); }

 private:
  void ask_if_due();
  Result<void> check_with(const std::string& addr, const Credentials& mine) const;

  const Parts parts_;
  std::chrono::steady_clock::time_point due_;  // used by jobs of asker_ only
  WorkPool asker_{1};
};

}  // namespace skein
