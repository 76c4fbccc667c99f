skein_test(store_test DEPS skein_events skein_test_support TIMEOUT 300)
