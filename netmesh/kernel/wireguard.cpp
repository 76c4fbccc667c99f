#include "netmesh/kernel/wireguard.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <vector>

#include "events/base/files.h"
#include "events/base/text_encoding.h"

namespace skein::mesh {
namespace {

using Curve25519Key = std::array<unsigned char, 32>;

Result<std::string> read_wireguard_key(const std::string& path) {
  const std::optional<std::string> text = read_file(path);
  if (!text && errno != ENOENT) return Refusal{Errc::fault, "cannot read " + path + ": " + std::strerror(errno)};
  std::optional<std::string> key = text ? from_base64(*text) : std::nullopt;
  if (!key || key->size() != Curve25519Key{}.size()) return Refusal{Errc::not_found, path + " is missing or damaged"};
  return *std::move(key);
}

// With the bits that WireGuard sets, so that it shows the same key.
Result<std::string> create_wireguard_key(const std::string& path) {
  Curve25519Key bytes{};
  CHECK(RAND_priv_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1, "no random numbers");
  bytes.front() &= 248U;
  bytes.back() = static_cast<unsigned char>((bytes.back() & 127U) | 64U);
  std::string key{bytes.begin(), bytes.end()};
  if (auto written = replace_file(path, base64(key) + "\n"); !written) return written.refusal();
  return key;
}

}  // namespace

bool has_kernel_wireguard() {
  Result<Netlink> generic = Netlink::open(NETLINK_GENERIC);
  return generic && generic->family("wireguard");
}

Result<std::string> wireguard_public_key(const std::string& path) {
  Result<std::string> key = read_wireguard_key(path);
  if (!key && key.refusal().code == Errc::not_found) key = create_wireguard_key(path);
  if (!key) return key;
  const std::vector<unsigned char> secret{key->begin(), key->end()};
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> pair{
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, secret.data(), secret.size()), EVP_PKEY_free};
  Curve25519Key shown{};
  std::size_t size = shown.size();
  if (!pair || EVP_PKEY_get_raw_public_key(pair.get(), shown.data(), &size) != 1)
    return Refusal{Errc::fault, "OpenSSL has no X25519"};
  return std::string{shown.begin(), shown.end()};
}

Result<std::string> wireguard_private_key(const std::string& path) {
  const Result<std::string> key = read_wireguard_key(path);
  return key ? base64(*key) : key;
}

Result<void> make_wireguard(Links& links, const RunProgram& run, const std::string& name) {
  if (has_kernel_wireguard()) return links.make_plain(name, "wireguard");
  const Result<std::string> started = run({"wireguard-go", name}, "");
  return started ? Result<void>{} : started.refusal();
}

Result<SeenWireguard> read_wireguard(const RunProgram& run, const std::string& name) {
  const Result<std::string> dump = run({"wg", "show", name, "dump"}, "");
  if (!dump) return dump.refusal();
  std::optional<SeenWireguard> seen = parse_wireguard_dump(*dump);
  if (!seen) return Refusal{Errc::fault, "wg has shown " + name + " in an unknown form"};
  return *std::move(seen);
}

Result<void> edit_wireguard(const RunProgram& run, const std::string& name, const WireguardEdits& edits) {
  std::vector<std::string> words{"wg", "set", name};
  for (const std::string& key : edits.removed) words.insert(words.end(), {"peer", key, "remove"});
  Result<std::string> done = edits.removed.empty() ? std::string{} : run(words, "");
  if (done && !edits.config.empty()) done = run({"wg", "addconf", name, "/dev/stdin"}, edits.config);
  return done ? Result<void>{} : done.refusal();
}

}  // namespace skein::mesh
