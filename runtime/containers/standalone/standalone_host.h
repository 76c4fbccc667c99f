// StandaloneHost: StandaloneContainers over the engine actor. It gives the engine the stored containers and their ends,
// and makes the changes of specs, each in the container's turn.
//
// It has no state of its own. Its references outlive it, and it outlives the engine API.
#pragma once
#include <memory>
#include <string>

#include "runtime/containers/standalone/standalone_driver.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {

class StandaloneHost final : public StandaloneContainers {
 public:
  // Returns when the containers that their policies restart are shown as restarting.
  StandaloneHost(CrunExecutor& executor, NodeActors& actors, NodeNetworks& networks);
  ~StandaloneHost() override;

  Result<std::string> create(StandaloneSpec spec) override;
  std::shared_ptr<void> submit(const ContainerRecord& container, const ContainerCommand& command,
                               CommandCallbacks callbacks) override;
  Result<ContainerTurn> take_turn(const ContainerRecord& container) override;
  Result<void> update(const ContainerTurn& container, StandaloneSpec spec) override;
  Result<void> set_networks(const ContainerTurn& container, StandaloneSpec spec) override;
  Result<void> rename(const ContainerRecord& container, const std::string& name) override;

 private:
  bool adopt(const ContainerRecord& container);  // true: its policy restarts it
  Result<void> claim_name(const std::string& name, const std::string& container_id);
  std::shared_ptr<void> turn_of(const std::string& key);
  Result<void> rewire(const ContainerTurn& container, StandaloneSpec spec);
  void move_links(const std::string& from, const std::string& to);

  CrunExecutor& executor_;
  Engine& engine_;
  StandaloneNetworking networking_;
  StandaloneDriver driver_;
};

}  // namespace skein
