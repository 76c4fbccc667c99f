skein_library(skein_query DEPS skein_views skein_domain skein_input nlohmann_json::nlohmann_json)
