add_subdirectory(plan)
skein_library(skein_actors DEPS skein_plan skein_events skein_raft skein::caf spdlog::spdlog)
