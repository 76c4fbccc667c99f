skein_test(sim_retention_test DEPS skein_sim_managers TIMEOUT 300)
