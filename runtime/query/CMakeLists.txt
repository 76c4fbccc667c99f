skein_library(skein_query DEPS skein_views skein_store skein_domain skein_input skein_system
              nlohmann_json::nlohmann_json)
