add_subdirectory(base)
skein_library(skein_netmesh DEPS skein_event_loop skein_plan skein::netlink skein::nftables skein::ldns OpenSSL::Crypto
  spdlog::spdlog nlohmann_json::nlohmann_json skein::xxhash)
