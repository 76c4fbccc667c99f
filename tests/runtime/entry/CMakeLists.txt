skein_test(runtime_entry_test DEPS skein_entry)
