skein_library(skein_build DEPS skein_base skein_proto skein_images skein_containers skein_http
  nlohmann_json::nlohmann_json)
