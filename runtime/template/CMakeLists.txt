skein_library(skein_template DEPS skein_base fmt::fmt nlohmann_json::nlohmann_json)
