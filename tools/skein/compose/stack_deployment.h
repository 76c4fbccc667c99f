// StackDeployment: changes a cluster to match a stack: first creates what services need, then the services.
//
// It runs twice: first on a copy of the cluster, which refuses what the cluster would refuse, then on the cluster. So a
// stack that is refused has changed nothing. Source: docker/cli cli/command/stack/swarm/deploy_composefile.go.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tools/skein/client/cluster_access.h"
#include "tools/skein/client/service_wait.h"

namespace skein::cli {

struct StackFile {  // a secret or a config
  bool secret = false;
  FileSpec spec;
  std::string data;
};

struct StackService {
  ServiceSpec spec;
  std::string registry_auth;  // secret
};

struct StackParts {
  std::string name;
  std::vector<std::string> external_networks;  // that must exist already
  std::vector<NetworkSpec> networks;
  std::vector<StackFile> files;
  std::vector<StackService> services;
  bool prune = false;                      // remove services of the stack that are not in `services`
  std::vector<std::string> inactive = {};  // services that are neither deployed nor removed
};

std::string stack_of(const google::protobuf::RepeatedPtrField<Label>& labels);  // empty: none

// Compares existing secrets and configs with those of the stack, and changes nothing. invalid: the content differs, and
// the setting secrets.versions is off.
Result<void> check_contents(const StackParts& parts, const ClusterAccess& cluster);

using StackObjects = std::map<control::Kind, control::Answer>;  // all services, networks, secrets and configs

// The present objects, if none that the deployment changes or uses was created, changed or removed after `since`.
// Refused (out_of_sequence): one was; the text names it.
Result<StackObjects> objects_unchanged_since(const StackParts& parts, const ClusterAccess& cluster,
                                             const control::Moment& since);
std::vector<const Service*> services_to_prune(const StackParts& parts, const control::Answer& services);

class StackDeployment {
 public:
  // Called before each change, and with each warning.
  struct Notify {
    std::function<void(const std::string&)> change, warning;
  };
  // With `checked`, which outlives it, the leader refuses each command whose object is not as in `checked` any more.
  StackDeployment(const StackParts& parts, ClusterAccess cluster, Notify notify, const StackObjects* checked = nullptr);

  Result<void> run();
  const std::vector<AwaitedService>& changed() const { return changed_; }

 private:
  Result<control::Answer> all(control::Kind kind) const;
  Result<Outcome> submit(Command command, const std::string& told);
  Result<void> prune();
  Result<void> put_networks();
  Result<void> put_files(bool secrets);
  Result<void> put_service(const StackService& service, const std::map<std::string, Service>& there);

  const StackParts& parts_;
  const ClusterAccess cluster_;
  const Notify notify_;
  const StackObjects* const checked_;
  std::vector<AwaitedService> changed_;
};

}  // namespace skein::cli
