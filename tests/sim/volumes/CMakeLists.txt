skein_test(sim_volumes_test DEPS skein_sim_managers TIMEOUT 300)
