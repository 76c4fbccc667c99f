// SeccompCache: the filters that crun has compiled, so that it compiles each profile once. They are shortened.
//
// crun leaves a container's filter in its state folder, and takes a compiled one from an annotation. The profile stays
// in the configuration: a crun that ignored the annotation would compile it. Threads: any at once.
#pragma once
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "runtime/system/published.h"

namespace skein {

class SeccompCache {
 public:
  // Adds the filter to an OCI configuration if it is known. Otherwise returns the key for learn(); empty: there is
  // nothing to learn. `runtime_version`: changes when crun is replaced.
  std::string apply(nlohmann::json& config, const std::string& runtime_version) const;
  // From crun's folder of a container that was created with that configuration and has not been started.
  void learn(const std::string& key, const std::string& state_folder);

 private:
  using Filters = std::map<std::string, std::string>;  // key -> filter in base64
  Published<Filters> filters_{Filters{}};              // if two threads add one at once, one is compiled again
};

}  // namespace skein
