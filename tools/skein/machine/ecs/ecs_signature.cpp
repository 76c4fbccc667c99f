#include "tools/skein/machine/ecs/ecs_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "events/base/check.h"
#include "events/base/text_encoding.h"

namespace skein::cli {

std::string canonical_query(const EcsParameters& parameters) {
  std::string out;
  for (const auto& [name, value] : parameters) {
    if (!out.empty()) out += '&';
    out += percent_encode(name) + "=" + percent_encode(value);
  }
  return out;
}

std::string ecs_signature(const EcsParameters& parameters, const std::string& secret) {
  const std::string key = secret + "&";
  const std::string text = "GET&%2F&" + percent_encode(canonical_query(parameters));
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  CHECK(::HMAC(EVP_sha1(), key.data(), static_cast<int>(key.size()),
               reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size) != nullptr);
  return base64({reinterpret_cast<const char*>(digest.data()), size});
}

std::string signed_query(const EcsParameters& parameters, const std::string& secret) {
  return canonical_query(parameters) + "&Signature=" + percent_encode(ecs_signature(parameters, secret));
}

}  // namespace skein::cli
