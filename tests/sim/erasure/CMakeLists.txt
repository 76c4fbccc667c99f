skein_test(sim_erasure_test DEPS skein_sim_managers skein_wire TIMEOUT 300)
