// Carries out a migration's steps for objects of the swarm: networks, labels of nodes, configs, secrets, services.
//
// First on a copy of the cluster, which refuses what the cluster would refuse (rehearsal/cluster_copy.h): the user
// sees problems before anything is changed. Then on the cluster. Errors: the cluster's; invalid: no node can run it.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "tools/skein/client/cluster_access.h"
#include "tools/skein/migrate/migration_step.h"

namespace skein::cli {

class SecretValues;

class ClusterObjects {
 public:
  // `auth_of`: the registry credentials for an image; empty: none.
  using AuthOf = std::function<std::string(const std::string& image)>;
  ClusterObjects(ClusterAccess cluster, AuthOf auth_of) : cluster_{std::move(cluster)}, auth_of_{std::move(auth_of)} {}

  // `content`: of a secret. Adds notes for the user to the step.
  Result<void> create(MigrationStep& step, const std::string& content);

 private:
  Result<void> create_network(MigrationStep& step);
  Result<void> create_file(const MigrationStep& step, const std::string& content);
  Result<void> create_service(MigrationStep& step);
  Result<void> add_labels(const MigrationStep& step);
  Result<Outcome> submit(MigrationStep& step, Command command);

  const ClusterAccess cluster_;
  const AuthOf auth_of_;
};

Result<ServiceSpec> service_spec_of(const MigrationStep& service);

// For networks of the swarm and of the node: a subnet that is in use here is replaced.
bool is_subnet_taken(const Refusal& refusal);
std::string other_subnet_note(const Json& network);

// Marks steps that a copy of the cluster refuses as impossible. Refused: the cluster cannot be copied.
Result<void> try_on_copy(Session& session, const SecretValues& secrets, std::vector<MigrationStep>& steps);

}  // namespace skein::cli
