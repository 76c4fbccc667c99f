add_subdirectory(proto)
skein_library(skein_base FOLDERS base DEPS fmt::fmt)
skein_library(skein_events FOLDERS domain proof store views
              DEPS skein_base skein_proto skein::lmdb skein::xxhash skein::zstd OpenSSL::Crypto)
skein_library(skein_raft FOLDERS raft DEPS skein_events)  # apart, because the mutants replace it
