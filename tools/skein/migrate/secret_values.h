// Gets the content of secrets, which no API returns: from files, the keyboard, or running tasks that use them.
//
// The content stays in this process until it is sent to the cluster: it is not printed, logged or passed on a command
// line. Errors: why the value of a secret is not available.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "tools/skein/client/engine_client.h"
#include "tools/skein/migrate/engine_listing.h"
#include "tools/skein/migrate/migration_step.h"
#include "tools/skein/session.h"

namespace skein::cli {

class SecretValues {
 public:
  SecretValues(EngineClient& engine, const EngineListing& from) : engine_{engine}, from_{from} {}

  // `typed`: "NAME=FILE" each. invalid: another form, or the file cannot be read.
  Result<void> read_files(const std::vector<std::string>& typed);
  // Takes the values that the steps have themselves.
  void read_steps(const std::vector<MigrationStep>& steps);
  // Runs `cat` in the containers of tasks that run on the old engine.
  void read_tasks(const std::vector<MigrationStep>& steps);
  // Asks for the values on a terminal without echo.
  void ask(Session& session, const std::vector<MigrationStep>& steps);
  // Marks secrets without a known value as impossible, and says why, unless the user will be asked for the value.
  void check(std::vector<MigrationStep>& steps, bool will_ask) const;

  bool knows(const std::string& secret) const { return values_.contains(secret); }
  const std::string& value(const std::string& secret) const { return values_.at(secret); }

 private:
  Result<std::string> read_from(const Json& container, const std::string& path);
  void read_task(const std::string& secret);
  EngineClient& engine_;
  const EngineListing& from_;
  std::map<std::string, std::string> values_, faults_;
};

}  // namespace skein::cli
