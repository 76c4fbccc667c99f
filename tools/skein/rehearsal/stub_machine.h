// StubMachine: what stands for this machine where there is none, in a rehearsal: no images, containers or volumes,
// and a node that is a manager and stays it. Every wish is refused with kAbsent. Threads: any.
#pragma once
#include <memory>
#include <string>

#include "runtime/api/engine_api.h"
#include "runtime/api/node_control.h"

namespace skein::cli {

class StubMachine {
 public:
  static constexpr const char* kAbsent =
      "this is a rehearsal: only services, nodes, networks, secrets and configs can be changed in it";

  explicit StubMachine(const std::string& node_id);
  ~StubMachine();

  NodeControl& node();
  const LocalNetworks& networks() const;
  const ContainerDirectory& containers() const;
  EngineApi::Options options(std::function<std::shared_ptr<Gateway>()> gateway, const Clock& clock, Rng& rng);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace skein::cli
