// For tests that read or damage LMDB's file.
#pragma once
#include <unistd.h>

#include <algorithm>
#include <cstddef>

namespace skein {

// The size of a page in a database that this process creates: the system's, up to LMDB's limit.
inline std::size_t lmdb_page_bytes() {
  constexpr std::size_t kLimit = std::size_t{32} << 10;
  return std::min(static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)), kLimit);
}

}  // namespace skein
