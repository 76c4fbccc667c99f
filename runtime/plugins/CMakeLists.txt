skein_library(skein_plugins DEPS skein_base skein_input skein_system skein::curl nlohmann_json::nlohmann_json)
