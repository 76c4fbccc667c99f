skein_library(skein_attempts DEPS skein_base spdlog::spdlog fmt::fmt)
