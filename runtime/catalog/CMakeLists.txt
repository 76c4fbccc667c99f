skein_library(skein_catalog DEPS skein_http skein_input skein_netmesh skein_proto skein::ldns re2 spdlog::spdlog
              nlohmann_json::nlohmann_json)
