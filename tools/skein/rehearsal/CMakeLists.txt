# `skein rehearse`, and the copy of a cluster on which dry runs work.
skein_library(skein_cli_rehearsal DEPS skein_cli_base skein_actors skein_control)
