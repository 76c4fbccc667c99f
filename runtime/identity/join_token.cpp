#include "runtime/identity/join_token.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <span>

#include "runtime/identity/base36.h"

namespace skein {
namespace {

constexpr std::string_view kPrefix = "SWMTKN-1-";
constexpr std::size_t kDigestDigits = 50;
constexpr std::size_t kSecretDigits = 25;

std::string digest_of(const std::string& root_cert_pem) { return sha256_in_base36(root_cert_pem, kDigestDigits); }

bool is_base36(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'); });
}

// The length of a token is no secret, so it may tell.
bool same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && !a.empty() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

Refusal no_valid_token() {
  return {Errc::invalid,
          "A valid join token is necessary to join this cluster; \"docker swarm join-token worker\" on a manager "
          "shows it"};
}

}  // namespace

std::string make_join_token(const std::string& root_cert_pem, Rng& rng) {
  std::array<unsigned char, 16> secret{};
  rng.fill(std::as_writable_bytes(std::span{secret}));
  return std::string{kPrefix} + digest_of(root_cert_pem) + "-" + base36(secret, kSecretDigits);
}

Result<JoinToken> parse_join_token(std::string_view text) {
  if (text.empty()) return no_valid_token();
  constexpr std::size_t kSecretAt = kPrefix.size() + kDigestDigits + 1;
  const bool shaped = text.size() == kSecretAt + kSecretDigits && text.starts_with(kPrefix) &&
                      text[kSecretAt - 1] == '-' && is_base36(text.substr(kPrefix.size(), kDigestDigits)) &&
                      is_base36(text.substr(kSecretAt));
  if (!shaped) return Refusal{Errc::invalid, "invalid join token"};
  return JoinToken{std::string{text.substr(kPrefix.size(), kDigestDigits)}, std::string{text.substr(kSecretAt)}};
}

bool is_root_of(const JoinToken& token, const std::string& root_cert_pem) {
  return same_secret(token.root_digest, digest_of(root_cert_pem));
}

Result<NodeRole> role_of_token(std::string_view shown, std::string_view worker_token, std::string_view manager_token) {
  const bool worker = same_secret(shown, worker_token);
  const bool manager = same_secret(shown, manager_token);
  if (manager) return MANAGER;
  if (worker) return WORKER;
  return no_valid_token();
}

}  // namespace skein
