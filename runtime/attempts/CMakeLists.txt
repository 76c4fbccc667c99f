skein_library(skein_attempts DEPS skein_system spdlog::spdlog fmt::fmt)
