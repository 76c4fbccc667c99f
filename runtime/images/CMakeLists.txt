skein_library(skein_images DEPS skein_system skein_http_client skein_input skein_attempts skein::curl
  skein::archive skein::isal skein::zlib OpenSSL::Crypto spdlog::spdlog nlohmann_json::nlohmann_json)
