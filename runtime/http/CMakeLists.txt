skein_library(skein_http DEPS skein_system skein_input spdlog::spdlog nlohmann_json::nlohmann_json OpenSSL::SSL
  Threads::Threads)
