#include "events/base/ids.h"

#include <algorithm>
#include <array>

#include "events/base/rng.h"

namespace skein {
namespace {

constexpr std::size_t kIdLength = 25;
constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
constexpr std::size_t kDigitsOfDraw = 9;
constexpr std::uint64_t kValuesOfDraw = 101'559'956'668'416;  // 36 to the power of kDigitsOfDraw

}  // namespace

std::string random_id(Rng& rng) {
  // 25 independent base36 digits hold 129 bits, what Docker's ids hold.
  std::string id(kIdLength, '0');
  std::uint64_t drawn = 0;
  for (std::size_t at = 0; at < kIdLength; ++at, drawn /= kDigits.size()) {
    if (at % kDigitsOfDraw == 0) drawn = rng.below(kValuesOfDraw);
    id[at] = kDigits[drawn % kDigits.size()];
  }
  return id;
}

bool is_object_id(std::string_view text) {
  return text.size() == kIdLength &&
         std::all_of(text.begin(), text.end(), [](char c) { return kDigits.find(c) != std::string_view::npos; });
}

}  // namespace skein
