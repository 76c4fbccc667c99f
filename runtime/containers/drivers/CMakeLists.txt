skein_library(skein_volume_drivers DEPS skein_base skein_plugins skein_images spdlog::spdlog fmt::fmt
  nlohmann_json::nlohmann_json)
