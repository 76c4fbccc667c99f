skein_library(skein_images DEPS skein_base skein_input skein_attempts skein::curl skein::archive skein::isal
  skein::zlib OpenSSL::Crypto spdlog::spdlog nlohmann_json::nlohmann_json)
