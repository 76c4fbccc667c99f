#include "events/store/lmdb/segment_terms.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

using Sizes = std::array<std::uint32_t, kTermParts>;  // of the encrypted parts, which follow

std::size_t part_of(std::uint32_t term) { return term >> 28U; }

std::string key_of(LogIndex last, std::size_t part) {
  return std::string{IntegerKey{last}.bytes()} + static_cast<char>(part);
}

std::uint32_t term_at(std::string_view terms, std::size_t place) {
  std::uint32_t term = 0;
  std::memcpy(&term, terms.data() + place * sizeof term, sizeof term);
  return term;
}

}  // namespace

std::string sealed_terms(const Sealer& sealer, std::string_view database, LogIndex last,
                         const std::vector<std::uint32_t>& terms) {
  Sizes sizes{};
  std::string parts;
  auto begin = terms.begin();
  for (std::size_t part = 0; part < kTermParts; ++part) {
    const auto end = std::find_if(begin, terms.end(), [&](std::uint32_t term) { return part_of(term) != part; });
    std::string plain(static_cast<std::size_t>(end - begin) * sizeof(std::uint32_t), '\0');
    if (!plain.empty()) std::memcpy(plain.data(), &*begin, plain.size());
    const std::string sealed = sealer.seal({database, key_of(last, part)}, plain);
    sizes.at(part) = static_cast<std::uint32_t>(sealed.size());
    parts += sealed;
    begin = end;
  }
  return std::string{reinterpret_cast<const char*>(sizes.data()), sizeof sizes} + parts;
}

void SegmentTerms::open(std::size_t part) {
  if (part == part_ || damaged_) return;
  Sizes sizes{};
  damaged_ = sealed_.size() < sizeof sizes;
  if (damaged_) return;
  std::memcpy(sizes.data(), sealed_.data(), sizeof sizes);
  std::size_t begin = sizeof sizes;
  for (std::size_t before = 0; before < part; ++before) begin += sizes.at(before);
  damaged_ = begin > sealed_.size() ||
             !sealer_.unseal({database_, key_of(last_, part)}, sealed_.substr(begin, sizes.at(part)), plain_);
  part_ = part;
}

void SegmentTerms::append_to(std::vector<std::uint32_t>& terms) {
  for (std::size_t part = 0; part < kTermParts; ++part) {
    open(part);
    if (damaged_) return;
    for (std::size_t at = 0; at < plain_.size() / sizeof(std::uint32_t); ++at) terms.push_back(term_at(plain_, at));
  }
}

bool SegmentTerms::has(std::uint32_t term) {
  open(part_of(term));
  if (damaged_) return false;
  std::size_t low = 0, high = plain_.size() / sizeof term;
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    if (term_at(plain_, middle) < term)
      low = middle + 1;
    else
      high = middle;
  }
  return low < plain_.size() / sizeof term && term_at(plain_, low) == term;
}

}  // namespace skein
