// StandaloneDriver: the ContainerDriver over the executor and the node's networking.
//
// A step that blocks has a pool thread to itself, so a mount, a mesh or a leader that does not answer delays only the
// container that needs it. Results that must keep their order with ends are reported from the executor's callbacks.
// Threads: any. The destructor waits for the steps on the pool; the executor's callbacks do not refer to this object.
#pragma once
#include <functional>
#include <future>
#include <memory>
#include <string>

#include "actors/ports/container_driver.h"
#include "runtime/containers/standalone/standalone_networking.h"
#include "runtime/system/work_pool.h"

namespace skein {

class StandaloneDriver final : public ContainerDriver {
 public:
  StandaloneDriver(CrunExecutor& executor, NodeActors& actors, const StandaloneNetworking& networking);

  void run(const std::string& key, const ContainerStep& step, std::function<void(StepResult)> done) override;
  void check_health(const std::string& key, const HealthConfig& check, std::function<void(Result<int>)> done) override;
  void show_health(const std::string& key, Health health, std::uint64_t failing) override;

 private:
  using Done = std::function<void(StepResult)>;
  void prepare(const ContainerRecord& container, const Done& done);
  Result<PrepareRequest> connect(const ContainerRecord& container);
  void start(const TaskId& key, Done done);
  Result<void> signal(const ContainerRecord& container, int signal_number);
  void finish(const ContainerRecord& container, bool keeps_network, const Done& done);
  Result<void> remove(const ContainerRecord& container, bool with_volumes);

  CrunExecutor& executor_;
  NodeActors& actors_;
  StandaloneNetworking networking_;
  WorkPool pool_;
};

// Makes a call of the executor and waits for its result.
template <class Call>
Result<void> wait_for_executor(const Call& call) {
  const auto promise = std::make_shared<std::promise<Result<void>>>();
  std::future<Result<void>> result = promise->get_future();
  call([promise](const Result<ContainerInfo>& info) { promise->set_value(info ? Result<void>{} : info.refusal()); });
  return result.get();
}

}  // namespace skein
