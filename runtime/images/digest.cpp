#include "runtime/images/digest.h"

#include <openssl/evp.h>

#include <array>

#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein::images {
namespace {

constexpr std::string_view kPrefix = "sha256:";

}  // namespace

void Sha256::Free::operator()(evp_md_ctx_st* context) const { EVP_MD_CTX_free(context); }

Sha256::Sha256() : context_{EVP_MD_CTX_new()} { start(); }

void Sha256::start() { CHECK(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1); }

void Sha256::update(std::string_view bytes) {
  CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string Sha256::digest() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> raw{};
  unsigned int size = 0;
  CHECK(EVP_DigestFinal_ex(context_.get(), raw.data(), &size) == 1 && size == 32);
  start();
  return std::string{kPrefix} + hex({reinterpret_cast<const char*>(raw.data()), size});
}

std::string sha256_of(std::string_view bytes) {
  Sha256 hash;
  hash.update(bytes);
  return hash.digest();
}

bool is_sha256(std::string_view digest) {
  return digest.starts_with(kPrefix) && digest.size() == kPrefix.size() + 64 &&
         is_lower_hex(digest.substr(kPrefix.size()));
}

std::string hex_of(std::string_view digest) {
  CHECK(is_sha256(digest), "not a digest");
  return std::string{digest.substr(kPrefix.size())};
}

std::string short_id(std::string_view digest) {
  if (digest.starts_with(kPrefix)) digest.remove_prefix(kPrefix.size());
  return std::string{digest.substr(0, 12)};
}

std::string chain_id(const std::string& parent, const std::string& diff_id) {
  return parent.empty() ? diff_id : sha256_of(parent + " " + diff_id);
}

}  // namespace skein::images
