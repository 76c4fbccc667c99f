// Bytes as text: hexadecimal and base64. Pure; any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein {

std::string hex(std::string_view bytes);                           // lower case
std::string base64(std::string_view bytes);                        // padded
std::optional<std::string> from_base64(std::string_view text);     // padded or not; line breaks are skipped
std::optional<std::string> from_base64url(std::string_view text);  // the same, also with the alphabet for URLs

// As in URLs (RFC 3986): "%2F" for each byte but letters, digits, "-._~" and those of `kept`.
std::string percent_encode(std::string_view text, std::string_view kept = {});

void append_utf8(std::uint32_t code, std::string& out);

// At most `size_max` bytes, cut between two characters. What is not UTF-8 is replaced: protobuf takes nothing else.
std::string bounded_text(std::string_view text, std::size_t size_max);

}  // namespace skein
