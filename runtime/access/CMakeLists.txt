skein_library(skein_access DEPS skein_api skein_http skein_containers skein_views
              skein_plugins skein::curl OpenSSL::Crypto spdlog::spdlog fmt::fmt nlohmann_json::nlohmann_json)
