#include "netmesh/plan/esp_keys.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "netmesh/plan/address_bytes.h"

namespace skein::mesh {
namespace {

constexpr std::size_t kSealKeyBytes = 20;

// Unique at the receiver: the three keys that are good at a time differ in their last two bits, senders in the rest.
std::uint32_t spi_of(Ipv4 from, std::uint32_t key_number) { return key_number << 30U | (from.value & 0x3fffffffU); }

std::string derive(const std::string& network_key, Ipv4 from, Ipv4 to) {
  const std::string direction = network_order(from) + network_order(to);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  const auto* input = reinterpret_cast<const unsigned char*>(direction.data());
  CHECK(::HMAC(EVP_sha256(), network_key.data(), static_cast<int>(network_key.size()), input, direction.size(),
               digest.data(), &size) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), kSealKeyBytes};
}

}  // namespace

std::uint16_t sealed_port(std::uint16_t plain_port) { return static_cast<std::uint16_t>(plain_port + 1); }

Sealing sealing_with(const std::set<Ipv4>& others, Ipv4 node, const SwarmNetworks& state, std::uint16_t port) {
  Sealing sealing{port, 0, {}};
  if (state.keys().empty()) return sealing;
  sealing.spi = spi_of(node, state.keys()[state.keys().size() > 1 ? 1 : 0].number());
  for (const NetworkKey& key : state.keys()) {
    for (const Ipv4 other : others) {
      sealing.seals.insert({node, other, spi_of(node, key.number()), derive(key.key(), node, other)});
      sealing.seals.insert({other, node, spi_of(other, key.number()), derive(key.key(), other, node)});
    }
  }
  return sealing;
}

}  // namespace skein::mesh
