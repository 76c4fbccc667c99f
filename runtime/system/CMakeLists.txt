add_subdirectory(http)
skein_library(skein_system DEPS skein_base skein_event_loop spdlog::spdlog fmt::fmt Threads::Threads)
