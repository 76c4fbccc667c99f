skein_test_library(skein_sim DEPS skein_raft skein_faulty_log fmt::fmt)
skein_test(sim_test BESIDE_LIBRARY DEPS skein_sim TIMEOUT 300)
