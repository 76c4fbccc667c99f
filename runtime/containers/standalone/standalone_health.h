// StandaloneHealth: runs the health checks of containers of `docker run`, and records the results for `docker ps`,
// inspect and events. The rules are those for tasks (actors/plan/service/health_watch.h); an unhealthy container is not
// stopped, as with Docker.
//
// One thread waits for the next check that is due; the executor runs the checks. Threads: any. The executor outlives
// this object, and a check may end after it.
#pragma once
#include <memory>
#include <thread>

#include "runtime/containers/container_directory.h"
#include "runtime/containers/crun_executor.h"

namespace skein {

class StandaloneHealth {
 public:
  explicit StandaloneHealth(CrunExecutor& executor);
  ~StandaloneHealth();
  // Runs checks until the container ends. Does nothing if it has no health check.
  void watch(const ContainerRecord& container);

 private:
  struct Watched;
  static void run(CrunExecutor& executor, const std::shared_ptr<Watched>& watched);

  CrunExecutor& executor_;
  const std::shared_ptr<Watched> watched_;
  std::thread thread_;
};

}  // namespace skein
