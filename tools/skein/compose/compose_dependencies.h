// The long form of depends_on, which has conditions, as the label skein.depends-on (events/domain/spec/dependency.h).
//
// Docker's schemas know only the short form, a list, which a swarm ignores. Pure. Errors: invalid.
// Source: the Compose specification.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/domain/spec/dependency.h"
#include "tools/skein/compose/compose_yaml.h"

namespace skein::cli {

class ComposeDependencies {
 public:
  // For each file, before it is checked: notes the conditions, and leaves lists in their place.
  Result<void> take_from(YamlValue& document);
  // For the merged files. Sets labels, and makes a job of a service that has to complete.
  Result<void> put_into(YamlValue& services, std::vector<std::string>& warnings) const;

 private:
  struct Condition {
    service::Dependency dependency;
    bool completes = false;
  };
  using Conditions = std::map<std::string, Condition>;  // by the name of the other service
  static Result<Condition> read_condition(const std::string& path, const std::string& name, const YamlValue& typed);
  Result<std::vector<std::string>> in_order() const;
  static Result<void> put_one(const std::string& name, const Conditions& conditions, YamlValue& services,
                              std::vector<std::string>& warnings);

  std::map<std::string, Conditions> by_service_;
};

}  // namespace skein::cli
