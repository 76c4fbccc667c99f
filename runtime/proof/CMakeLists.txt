skein_library(skein_log_proof DEPS skein_proof skein_wire skein_containers skein_images skein_store skein_views
  spdlog::spdlog fmt::fmt)
