skein_library(skein_plan DEPS skein_views skein_domain fmt::fmt skein::xxhash skein::abseil)
