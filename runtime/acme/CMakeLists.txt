skein_library(skein_acme DEPS skein_identity skein_input skein_http_client OpenSSL::SSL OpenSSL::Crypto)
