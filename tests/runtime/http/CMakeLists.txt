skein_test(runtime_http_test DEPS skein_query)
