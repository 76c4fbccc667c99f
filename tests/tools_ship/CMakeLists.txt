skein_test(tools_ship_test DEPS skein_cli skein_api skein_control_fixture TIMEOUT 300)
