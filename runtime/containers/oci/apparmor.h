// AppArmor: selects the profile that confines a container's processes, if the host has AppArmor.
//
// The default is docker-default, as with Docker. It is loaded if it is missing, because system updates may unload it.
// Without the parser, only a profile that the user names is applied. Without AppArmor in the kernel, none is.
// The rules are those of the Moby project's template (github.com/moby/profiles, apparmor/template.go; Copyright
// The Moby Authors, licensed under the Apache License, Version 2.0). Threads: any. Errors: fault, if the default cannot
// be loaded.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/proto/types.pb.h"
#include "runtime/system/work_pool.h"

namespace skein {

class AppArmor {
 public:
  struct Places {
    std::string kernel = "/sys/kernel/security/apparmor";
    std::string parser = "/sbin/apparmor_parser";
    std::string macros = "/etc/apparmor.d";
  };
  explicit AppArmor(Places places) : places_{std::move(places)} {}

  static bool is_used(const Places& places);  // for containers that name no profile
  // Empty: no profile.
  Result<std::string> profile_for(const Privileges& privileges);

 private:
  bool is_loaded(const std::string& profile) const;
  std::string default_text() const;
  Result<void> load_default() const;

  const Places places_;
  WorkPool loader_{1};
};

}  // namespace skein
