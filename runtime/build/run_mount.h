// RunMount: the value of one flag --mount of RUN. Pure.
//
// Source: Docker's Dockerfile reference. Errors: Errc::invalid, naming the key or the type.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::size_t kRunMountsMax = 100;  // of one instruction

struct RunMount {
  enum class Type : unsigned char { bind, cache, tmpfs, secret, ssh };
  Type type = Type::bind;
  std::string from, source;
  std::string target;  // as typed; empty for a secret that is only a variable
  std::string id;      // of a cache or a secret; never empty for these
  std::string env;     // the variable for a secret; empty: none
  bool read_only = true;
  bool required = false;   // a secret
  bool exclusive = false;  // a cache: one step at a time
  std::int64_t size_bytes = 0;
  uid_t uid = 0;
  gid_t gid = 0;
  mode_t mode = 0;
};

// Keys in lower case, under their main names. A switch without a value has "true".
using MountFields = std::vector<std::pair<std::string, std::string>>;

// "type=cache,target=$DIR". A field with a comma is in double quotes. Variables are not replaced.
Result<MountFields> mount_fields(const std::string& text);
Result<RunMount> read_mount(const MountFields& fields);

}  // namespace skein::build
