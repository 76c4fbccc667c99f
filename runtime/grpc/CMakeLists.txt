skein_library(skein_grpc DEPS skein_system skein::grpc spdlog::spdlog)
