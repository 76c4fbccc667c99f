// StepContainer: the container in which one build step changes files. It is created from the image so far, and removed
// by the destructor.
//
// Threads: one owner. Errors: those of StandaloneContainers and LiveContainers.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/claim_registry.h"
#include "events/base/result.h"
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
};

struct StepLayer {
  ByteSource archive;
  std::string files;  // the directory that it is made of, if nobody will change its files; empty: none
};

class StepContainer {
 public:
  // `spec` has everything but id and name.
  static Result<std::unique_ptr<StepContainer>> make(const BuildPorts& ports, StandaloneSpec spec);
  ~StepContainer();
  StepContainer(const StepContainer&) = delete;
  StepContainer& operator=(const StepContainer&) = delete;

  const std::string& id() const { return record_.id; }
  Result<FileView> files() const { return ports_.live.files(record_.id); }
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
