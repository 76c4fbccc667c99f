skein_test(raft_test DEPS skein_sim TIMEOUT 120)
