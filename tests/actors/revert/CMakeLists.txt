# skein_sim_managers has the test swarm.
skein_test(actors_revert_test DEPS skein_sim_managers skein_wire TIMEOUT 300)
