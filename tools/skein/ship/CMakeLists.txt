# `skein log ship`, and the follower of the event stream that it shares with `skein log tail`.
skein_library(skein_ship DEPS skein_cli_base)
