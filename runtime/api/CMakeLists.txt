skein_library(skein_api DEPS skein_query skein_http skein_views skein_domain skein_images skein_containers skein_build
              skein_identity re2 OpenSSL::Crypto spdlog::spdlog nlohmann_json::nlohmann_json)
