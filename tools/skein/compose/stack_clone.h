// The specs of a clone of a stack, which reaches neither the original's data nor the outside (docs/user/undo.md).
// Pure.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein::cli {

struct ClonedVolume {
  std::string original;  // its name
  VolumeSpec spec;       // without the option `from`
};

struct StackClone {
  std::vector<NetworkSpec> networks;
  std::vector<ClonedVolume> volumes;    // of the driver skein
  std::vector<ServiceSpec> services;    // they name networks by name, and pin the contents of secrets and configs
  std::set<std::string> plain_volumes;  // as in the mounts; the nodes create them
  std::vector<std::string> notes;       // for people: what differs from the original
};

// `past`: the state whose specs are cloned; it may be `now`. Refused: there is no such stack; `copy` exists; a secret,
// config or volume is gone; values were erased; a name that the clone needs is in use.
Result<StackClone> clone_of_stack(const Snapshot& past, const Snapshot& now, const std::string& stack,
                                  const std::string& copy);

}  // namespace skein::cli
