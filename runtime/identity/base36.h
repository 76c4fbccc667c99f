// Bytes as one big number in base36, as Docker writes ids, digests and tokens. Any thread.
#pragma once
#include <span>
#include <string>
#include <string_view>

namespace skein {

// The last `digits` digits, padded with 0 on the left.
std::string base36(std::span<const unsigned char> bytes, std::size_t digits);
std::string sha256_in_base36(std::string_view text, std::size_t digits);

}  // namespace skein
