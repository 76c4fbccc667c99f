// The limits of a request's head, which all HTTP servers of the daemon share, and the texts of their refusals (431).
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>

namespace skein {

inline constexpr std::uint32_t kHeadBytesMax = 64 * 1024;
inline constexpr std::ptrdiff_t kHeadFieldsMax = 100;

inline std::string head_too_large() {
  return "request header too large: the limit is " + std::to_string(kHeadBytesMax) + " bytes";
}
inline std::string too_many_head_fields() {
  return "too many header fields: the limit is " + std::to_string(kHeadFieldsMax);
}

}  // namespace skein
