# `skein migrate`.
skein_library(skein_migrate DEPS skein_cli_base skein_cli_rehearsal)
