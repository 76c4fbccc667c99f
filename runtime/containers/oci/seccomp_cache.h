// SeccompCache: compiles each profile once (seccomp_filter.h), and shortens the filter.
//
// crun leaves a container's filter in its state folder, and takes a compiled one from an annotation. The profile stays
// in the configuration until crun was seen to use that annotation. Later configurations have a profile that allows
// nothing, which is quicker to write and to parse. Threads: any at once.
#pragma once
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "runtime/system/published.h"

namespace skein {

class SeccompCache {
 public:
  // Completes linux.seccomp of a configuration from oci_spec(), unless it was removed. Returns the key for learn();
  // empty: there is nothing to learn. `runtime_version`: changes when crun is replaced. Errors: as seccomp_profile().
  Result<std::string> apply(const ContainerSpec& spec, const std::string& runtime_version, nlohmann::json& config);
  // From crun's folder of a container that was created with that configuration and has not been started.
  void learn(const std::string& key, const std::string& state_folder);

 private:
  struct Filter {
    std::string encoded;       // in base64
    bool is_accepted = false;  // crun has used it in place of the profile
  };
  using Filters = std::map<std::string, Filter>;  // by key
  Published<Filters> filters_{Filters{}};         // if two threads change it at once, one change is made again later
};

}  // namespace skein
