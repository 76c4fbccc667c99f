skein_library(skein_event_loop DEPS skein_base Threads::Threads)
