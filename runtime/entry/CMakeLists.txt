skein_library(skein_entry DEPS skein_domain skein_system skein_netmesh fmt::fmt spdlog::spdlog)
