// RoleDriver: owns the node's RoleMachine (actors/plan/node/role_machine.h), and delivers what it puts out.
//
// Inputs run on the caller's thread, under a lock that is never held during I/O. Effects run one at a time on a pool.
// So inputs and status() do not wait for an effect. Threads: any; an effect must not call ask() or close().
#pragma once
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <utility>

#include "actors/plan/node/role_machine.h"
#include "runtime/system/mutex.h"
#include "runtime/system/watched.h"
#include "runtime/system/work_pool.h"

namespace skein {

struct RequestArguments;

class RoleDriver {
 public:
  // `arguments`: of the request that the effect serves, if it has any.
  using Perform = std::function<plan::EffectResult(const plan::RoleEffect& effect, RequestArguments* arguments)>;
  explicit RoleDriver(Perform perform) : perform_{std::move(perform)} {}

  // Both choose the request's id. ask() blocks until the request is answered.
  plan::RoleAnswer ask(plan::RoleRequest request, RequestArguments* arguments = nullptr);
  void post(plan::RoleRequest request);
  // Any other input. `give` must not block.
  void input(const std::function<void(plan::RoleMachine&)>& give);

  const Watched<plan::RoleStatus>& status() const { return status_; }
  void close() { effects_.close(); }  // REQUIRES that shut_down has been answered

 private:
  struct Asked {
    RequestArguments* arguments = nullptr;
    std::promise<plan::RoleAnswer> answer;
  };
  void submit(plan::RoleRequest request, Asked asked);
  void perform(const plan::RoleEffect& effect);

  const Perform perform_;
  Mutex mutex_;
  plan::RoleMachine machine_ GUARDED_BY(mutex_);
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  std::map<std::uint64_t, Asked> asked_ GUARDED_BY(mutex_);
  Watched<plan::RoleStatus> status_{plan::RoleStatus{}};  // written under mutex_
  WorkPool effects_{1};
};

}  // namespace skein
