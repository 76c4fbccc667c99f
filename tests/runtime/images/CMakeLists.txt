skein_test(images_test ROOT DEPS skein_system skein_containers crypt TIMEOUT 180)
