# A made-up node and swarm, also for the tests of other adapters.
skein_test_library(skein_api_fakes DEPS skein_api skein::yaml)
skein_test(runtime_api_test BESIDE_LIBRARY DEPS skein_api_fakes skein_api TIMEOUT 300)
