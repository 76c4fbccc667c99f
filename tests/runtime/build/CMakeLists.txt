skein_test(build_test DEPS skein_containers)
