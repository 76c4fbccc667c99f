skein_library(skein_template DEPS skein_base skein_input fmt::fmt nlohmann_json::nlohmann_json)
