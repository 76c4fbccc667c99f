skein_library(skein_store DEPS skein_base skein_proto skein_domain skein::lmdb skein::zstd OpenSSL::Crypto)
