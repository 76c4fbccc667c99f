skein_test(sim_causes_test DEPS skein_sim_managers skein_wire TIMEOUT 300)
