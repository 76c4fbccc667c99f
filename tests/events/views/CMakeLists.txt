skein_test(views_test DEPS skein_events skein_test_support TIMEOUT 300)
