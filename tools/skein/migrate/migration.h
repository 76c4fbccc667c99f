// Migration: carries out the steps of a plan in order, and stores the result in each step.
//
// If a step fails, those that do not need it are still carried out. After Ctrl-C the current step is undone, and the
// others stay `wanted` for the next migration. Prints its progress to the console's error stream. Threads: one.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "tools/skein/client/interrupt.h"
#include "tools/skein/format/status_line.h"
#include "tools/skein/migrate/cluster_objects.h"
#include "tools/skein/migrate/secret_values.h"
#include "tools/skein/migrate/volume_copy.h"

namespace skein::cli {

class Migration {
 public:
  Migration(Session& session, EngineClient& from, const SecretValues& secrets, ClusterObjects::AuthOf auth_of);
  void run(std::vector<MigrationStep>& steps);

 private:
  Result<void> carry_out(MigrationStep& step);
  Result<void> create_service(MigrationStep& step);
  Result<void> create_network(MigrationStep& step);
  Result<void> create_container(MigrationStep& step);
  void fit_addresses(MigrationStep& step);
  Transferred progress_of(const MigrationStep& step);
  void notify(const MigrationStep& step);

  Session& session_;
  EngineClient& from_;
  EngineClient to_;
  const SecretValues& secrets_;
  ClusterObjects cluster_;
  VolumeCopy volumes_;
  std::set<std::string> copied_volumes_;
  const InterruptNoted interrupt_;
  StatusLine status_;
};

}  // namespace skein::cli
