skein_library(skein_history DEPS skein_api skein_plan skein_views)
