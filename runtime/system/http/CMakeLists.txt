skein_library(skein_http_client DEPS skein_system skein::curl)
