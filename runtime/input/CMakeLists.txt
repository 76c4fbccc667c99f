skein_library(skein_input DEPS skein_base re2 nlohmann_json::nlohmann_json)
