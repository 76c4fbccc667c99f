#include "events/domain/command_fingerprint.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>

#include "events/base/check.h"

namespace skein {
namespace {

constexpr std::size_t kFingerprintKeyBytes = 4, kFingerprintMacBytes = 16;

std::string body_bytes(const Command& command) {
  const auto number = static_cast<unsigned>(command.body_case());
  return {static_cast<char>(number >> 8U), static_cast<char>(number & 0xffU)};
}

std::string fingerprint_head(const Command& command, const FingerprintKey& key) {
  return body_bytes(command) + key.payload_digest.substr(0, kFingerprintKeyBytes);
}

std::string keyed_fingerprint(const Command& command, const FingerprintKey& key) {
  const std::string input = "skein command fingerprint\n" + command.request_digest();
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  CHECK(::HMAC(EVP_sha256(), key.secret.data(), static_cast<int>(key.secret.size()),
               reinterpret_cast<const unsigned char*>(input.data()), input.size(), mac.data(), nullptr) != nullptr);
  return fingerprint_head(command, key).append(reinterpret_cast<const char*>(mac.data()), kFingerprintMacBytes);
}

}  // namespace

// The schema has no maps, so equal commands have equal bytes, however the caller has encoded them.
void set_request_digest(Command& command) {
  command.clear_request_digest();
  if (command.id().empty()) return;
  const std::string bytes = command.SerializeAsString();
  std::string& digest = *command.mutable_request_digest();
  digest.resize(SHA256_DIGEST_LENGTH);
  ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
}

std::string command_fingerprint(const Command& command, std::span<const FingerprintKey> keys) {
  return keys.empty() ? body_bytes(command) : keyed_fingerprint(command, keys.front());
}

bool contradicts(std::string_view fingerprint, const Command& command, std::span<const FingerprintKey> keys) {
  if (fingerprint.empty()) return false;
  if (!fingerprint.starts_with(body_bytes(command))) return true;
  for (const FingerprintKey& key : keys)
    if (fingerprint.starts_with(fingerprint_head(command, key))) return fingerprint != keyed_fingerprint(command, key);
  return false;
}

}  // namespace skein
