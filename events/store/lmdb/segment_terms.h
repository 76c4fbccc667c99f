// The terms of a segment or section of the log, as the segment store keeps them: sorted numbers in 16 parts, by their
// first four bits. Each part is encrypted by itself, because a search for one term needs only one part.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/ids.h"
#include "events/store/sealing.h"

namespace skein {

inline constexpr std::size_t kTermParts = 16;

// REQUIRES: `terms` are sorted.
std::string sealed_terms(const Sealer& sealer, std::string_view database, LogIndex last,
                         const std::vector<std::uint32_t>& terms);

// Reads what sealed_terms() wrote. `database` and `sealed` must outlive it. Threads: one.
class SegmentTerms {
 public:
  SegmentTerms(const Sealer& sealer, std::string_view database, LogIndex last, std::string_view sealed)
      : sealer_{sealer}, database_{database}, last_{last}, sealed_{sealed} {}

  bool has(std::uint32_t term);  // false also if it cannot be read: damaged()
  void append_to(std::vector<std::uint32_t>& terms);
  bool damaged() const { return damaged_; }

 private:
  void open(std::size_t part);

  const Sealer& sealer_;
  const std::string_view database_;
  const LogIndex last_;
  const std::string_view sealed_;
  std::size_t part_ = kTermParts;  // the one in plain_
  std::string plain_;
  bool damaged_ = false;
};

}  // namespace skein
