// The first byte of an address has the mark, and either the length of an IPv4 prefix or kPackedAsText.
#include "actors/plan/network/packed_values.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <optional>

namespace skein::plan {
namespace {

constexpr unsigned kPackedHighBit = 0x80, kPackedAsText = 0x7F;
constexpr std::string_view kAfterOctets = ".../";

using Ipv4Numbers = std::array<unsigned char, 5>;  // four octets and the length of the prefix

// nullopt unless formatting the numbers gives exactly this text.
std::optional<Ipv4Numbers> ipv4_numbers_of(std::string_view cidr) {
  Ipv4Numbers numbers{};
  const char* at = cidr.data();
  const char* const end = at + cidr.size();
  for (std::size_t n = 0; n < numbers.size(); ++n) {
    if (n > 0 && (at == end || *at++ != kAfterOctets[n - 1])) return std::nullopt;
    const auto [next, error] = std::from_chars(at, end, numbers[n]);
    if (error != std::errc{} || (*at == '0' && next - at > 1)) return std::nullopt;
    at = next;
  }
  return at == end && numbers.back() < kPackedAsText ? std::optional{numbers} : std::nullopt;
}

unsigned take_packed_byte(std::string_view& rest) {
  const auto byte = static_cast<unsigned char>(rest.front());
  rest.remove_prefix(1);
  return byte;
}

}  // namespace

void append_packed_number(std::uint64_t number, std::string& out) {
  for (; number >= kPackedHighBit; number /= kPackedHighBit) out += static_cast<char>(number | kPackedHighBit);
  out += static_cast<char>(number);
}

std::uint64_t take_packed_number(std::string_view& rest) {
  std::uint64_t number = 0;
  for (unsigned shift = 0;; shift += 7) {
    const unsigned byte = take_packed_byte(rest);
    number |= std::uint64_t{byte % kPackedHighBit} << shift;
    if (byte < kPackedHighBit) return number;
  }
}

void append_packed_address(std::string_view cidr, bool mark, std::string& out) {
  const std::optional<Ipv4Numbers> numbers = ipv4_numbers_of(cidr);
  out += static_cast<char>((numbers ? numbers->back() : kPackedAsText) | (mark ? kPackedHighBit : 0));
  if (numbers) return void(out.append(numbers->begin(), numbers->end() - 1));
  append_packed_number(cidr.size(), out);
  out += cidr;
}

bool is_marked_address(std::string_view rest) { return take_packed_byte(rest) >= kPackedHighBit; }

std::string take_packed_address(std::string_view& rest) {
  const unsigned length = take_packed_byte(rest) % kPackedHighBit;
  if (length == kPackedAsText) {
    const std::size_t size = take_packed_number(rest);
    std::string text{rest.substr(0, size)};
    rest.remove_prefix(size);
    return text;
  }
  constexpr std::size_t kDigitsMax = 3;
  std::array<char, sizeof "255.255.255.255/126"> text{};
  char* at = text.data();
  for (const char after : kAfterOctets) {
    at = std::to_chars(at, at + kDigitsMax, take_packed_byte(rest)).ptr;
    *at++ = after;
  }
  return {text.data(), std::to_chars(at, at + kDigitsMax, length).ptr};
}

}  // namespace skein::plan
