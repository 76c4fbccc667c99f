// The values of an image that the filters of `image ls` and `image prune` compare.
#pragma once
#include <cstdint>

#include "runtime/api/json/image_json.h"
#include "runtime/api/query_time.h"
#include "runtime/query/filters.h"

namespace skein {

inline std::int64_t created_ns(const Image& image) {
  const auto time = query_time(image.created);
  return time && *time ? (*time)->ns : image.created_s * kSecondNs;
}

}  // namespace skein
