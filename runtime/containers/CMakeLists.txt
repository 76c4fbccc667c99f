add_subdirectory(drivers)
add_subdirectory(networks)
add_subdirectory(processes/stub)
add_subdirectory(standalone)
skein_library(skein_containers DEPS skein_base skein_proto skein_images skein_template skein_plan skein_volume_drivers
  skein_systemd_stub spdlog::spdlog fmt::fmt nlohmann_json::nlohmann_json skein::curl skein::zlib Threads::Threads)
