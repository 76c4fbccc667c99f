#include "runtime/identity/base36.h"

#include "events/store/chain.h"
#include "runtime/identity/openssl.h"

namespace skein {

std::string base36(std::span<const unsigned char> bytes, std::size_t digits) {
  const openssl::Owned<BIGNUM> number{BN_bin2bn(bytes.data(), static_cast<int>(bytes.size()), nullptr)};
  std::string text(digits, '0');
  for (std::size_t at = digits; at > 0 && BN_is_zero(number.get()) == 0; --at)
    text[at - 1] = "0123456789abcdefghijklmnopqrstuvwxyz"[BN_div_word(number.get(), 36)];
  return text;
}

std::string sha256_in_base36(std::string_view text, std::size_t digits) {
  const Digest digest = sha256(text);
  return base36({reinterpret_cast<const unsigned char*>(digest.data()), digest.size()}, digits);
}

}  // namespace skein
