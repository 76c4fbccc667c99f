// What `wg` prints, and the probes of other nodes.
#include "actors/plan/network/tunnel_paths.h"
#include "events/base/check.h"
#include "netmesh/plan/wireguard_edits.h"
#include "tests/fuzz/fuzz.h"

SKEIN_FUZZ(wireguard_dump, "a\tb\t2377\toff\nk\t(none)\t[::1]:3\t245.0.0.2/32,245.255.0.2/32\t17\t0\t0\t25\n") {
  const auto seen = skein::mesh::parse_wireguard_dump(input);
  if (!seen) return;
  CHECK(skein::mesh::wireguard_edits({}, *seen, {}).removed.size() == seen->peers.size(), "strangers are removed");
}

SKEIN_FUZZ(tunnel_probe,
           "\x08\x01\x10\x01\x22\x0e"
           "192.0.2.1:2377",
           "\x10\x01\x22\x0f[2001:db8::1]:9") {
  using namespace skein;
  constexpr std::int64_t kStep_ns = 1'000'000'000;
  plan::TunnelPaths paths;
  paths.follow({1, 1420, {{2, {"b", "b", "10.0.0.2"}}, {3, {"c", "c", "10.0.0.3"}}}, {{3, 3}}}, 1);
  paths.on_datagram({3, 2, std::string{input}}, 2);
  for (std::int64_t now_ns = kStep_ns; now_ns < 4 * kStep_ns; now_ns += kStep_ns) paths.tick(now_ns);
  const std::string endpoint = paths.take_wanted()->devices.at(kDirectWay).peers.at(2).endpoint;
  CHECK(endpoint.find_first_not_of("0123456789abcdef.:[]") == std::string::npos, "it goes into a configuration");
}
