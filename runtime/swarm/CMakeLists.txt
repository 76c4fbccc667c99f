skein_library(skein_swarm DEPS skein_actors skein_containers skein_identity skein_wire skein_log_proof skein_volumes
              skein_acme skein_query skein::archive)
