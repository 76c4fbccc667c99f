skein_test_library(skein_test_support DEPS skein_base skein_proto skein_raft skein_faulty_log GTest::gtest)
