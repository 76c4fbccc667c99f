skein_library(skein_raft DEPS skein_base skein_proto skein_store fmt::fmt)
