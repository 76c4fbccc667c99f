// Old copies: the plain volumes that a move, an adoption or a restore has set aside, such as NAME.moved-away. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::old_copies {

// How long a copy stays after its last use, if its data lives on in the volume.
inline constexpr std::int64_t kKeep_ns = std::int64_t{7} * 24 * 3600 * 1'000'000'000;

struct Origin {
  std::string volume;
  bool was_copied = false;  // into that volume; otherwise it had to make room, and has other data
};
std::optional<Origin> origin_of(std::string_view name);  // nullopt: it is no old copy

}  // namespace skein::old_copies
