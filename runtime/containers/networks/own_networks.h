// OwnNetworks: LocalNetworks over the stored networks of the node and the mesh actor. Its references outlive it.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "actors/node_actors.h"
#include "runtime/containers/local_networks.h"
#include "runtime/containers/networks/node_networks.h"

namespace skein {

class OwnNetworks final : public LocalNetworks {
 public:
  OwnNetworks(std::string engine_id, NodeNetworks& networks, const NetworkPlane& plane, NodeActors& actors)
      : engine_id_{std::move(engine_id)}, networks_{networks}, plane_{plane}, actors_{actors} {}

  std::vector<LocalNetwork> local_networks() const override;
  Result<std::string> create_network(const NetworkSpec& spec) override;
  Result<void> remove_network(const std::string& id) override;
  std::vector<std::shared_ptr<const Network>> carried_networks() const override;

 private:
  void apply();

  const std::string engine_id_;
  NodeNetworks& networks_;
  const NetworkPlane& plane_;
  NodeActors& actors_;
};

}  // namespace skein
