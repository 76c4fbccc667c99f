// Hints that memory is about to be read. In a large cluster, few objects are in the processor's cache. The misses
// of a batch overlap if all its objects are requested before the first is used.
#pragma once
#include <algorithm>
#include <cstddef>

namespace skein {

inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");  // GCC removes the calls of a function that only reads and prefetches
}

// Only the beginning of a large range: the processor notices by itself that the rest is read in order.
inline void prefetch_bytes(const void* begin, std::size_t size) {
  constexpr std::size_t kLineBytes = 64;
  constexpr std::size_t kMostBytes = 512;
  const char* const first = static_cast<const char*>(begin);
  size = std::min(size, kMostBytes);
  for (std::size_t at = 0; at < size; at += kLineBytes) prefetch_line(first + at);
  if (size > 0) prefetch_line(first + size - 1);
}

template <class Object>
void prefetch_object(const Object& object) {
  prefetch_bytes(&object, sizeof object);
}

}  // namespace skein
