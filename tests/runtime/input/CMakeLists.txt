skein_test(input_test DEPS skein_system)
