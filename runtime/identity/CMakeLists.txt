skein_library(skein_identity DEPS skein_system skein_proto skein_store OpenSSL::SSL OpenSSL::Crypto)
