skein_library(skein_plan DEPS skein_events fmt::fmt skein::xxhash skein::abseil)
