// FNV-1a with 64 bits. Unlike std::hash it is the same in every build. Not for text that an adversary chooses.
#pragma once
#include <cstdint>
#include <string_view>

namespace skein {

constexpr std::uint64_t fnv1a(std::string_view text) {
  std::uint64_t hash = 14695981039346656037U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return hash;
}

}  // namespace skein
