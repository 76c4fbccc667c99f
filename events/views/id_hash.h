// The hash of an id, for a NumberIndex. It is not stored, and must not reach an output.
#pragma once
#include <xxhash.h>

#include <cstdint>
#include <string_view>

namespace skein {

inline std::uint32_t hash_of_id(std::string_view id) {
  return static_cast<std::uint32_t>(XXH3_64bits(id.data(), id.size()));
}

}  // namespace skein
