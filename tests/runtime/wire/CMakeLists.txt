skein_test_library(skein_loopback DEPS skein_wire GTest::gtest)
skein_test(runtime_wire_test BESIDE_LIBRARY DEPS skein_loopback skein_plan TIMEOUT 300)
