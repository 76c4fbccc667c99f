// StepContainer: the container in which one RUN changes files. It is created from the image so far, and removed
// by the destructor.
//
// Threads: one owner. Errors: those of StandaloneContainers and LiveContainers.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/claim_registry.h"
#include "events/base/result.h"
#include "runtime/build/image_files.h"
#include "runtime/containers/live_containers.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/images/image_store.h"

namespace skein::build {

struct BuildPorts {
  ImageStore& images;
  const ContainerDirectory& containers;
  LiveContainers& live;
  StandaloneContainers& standalone;
  ClaimRegistry& claims;
  std::function<std::string()> random_id;
  std::string data_root;
};

class StepContainer {
 public:
  // `spec` has everything but id and name.
  static Result<std::unique_ptr<StepContainer>> make(const BuildPorts& ports, StandaloneSpec spec);
  ~StepContainer();
  StepContainer(const StepContainer&) = delete;
  StepContainer& operator=(const StepContainer&) = delete;

  const std::string& id() const { return record_.id; }
  std::string changed_files() const { return ports_.live.layer_files(record_.id); }  // a directory
  Result<StepLayer> layer() const;
  // Runs the container until it ends, or until `gone` returns true, because the client has disconnected.
  Result<int> run(const std::function<void(const LogLine&)>& output, const std::function<bool()>& gone) const;
  void keep() { kept_ = true; }

 private:
  StepContainer(const BuildPorts& ports, ContainerRecord record) : ports_{ports}, record_{std::move(record)} {}
  const BuildPorts& ports_;
  const ContainerRecord record_;
  bool kept_ = false;
};

}  // namespace skein::build
