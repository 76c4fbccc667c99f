// ContainerDriver: carries out the steps of a standalone container's lifecycle on this machine. A port: no CAF here.
//
// Every call returns at once. A container has at most one step in progress, and a step that hangs delays no other
// container. The driver reports ends by Engine::ended(). For one container, it reports ends and results in the order in
// which they happened, and it reports an end before ContainerDirectory shows it.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/container_command.h"
#include "actors/ports/executor.h"

namespace skein {

struct ContainerStep {
  enum class Kind : unsigned char {
    prepare,  // joins its networks and creates its processes
    start,
    signal,  // also resumes a paused container
    pause,
    unpause,
    save_restart,
    finish,  // waits until its end is shown, and releases its network
    remove,
  };
  Kind kind = Kind::prepare;
  int signal = 0;              // 0: the container's stop signal
  RestartState restart = {};   // save_restart
  bool keeps_network = false;  // finish: it is started again at once
  bool with_volumes = false;   // remove
};

struct StepResult {
  Result<void> result = {};
  int exit_code = 0;  // of a prepare or start that failed: 126, 127 or 128
};

class ContainerDriver {
 public:
  virtual ~ContainerDriver() = default;
  virtual void run(const std::string& key, const ContainerStep& step, std::function<void(StepResult)> done) = 0;
  // As Executor::exec_health() and Executor::set_health().
  virtual void check_health(const std::string& key, const HealthConfig& check,
                            std::function<void(Result<int>)> done) = 0;
  virtual void show_health(const std::string& key, Health health, std::uint64_t failing) = 0;
};

}  // namespace skein
