skein_test(images_test ROOT DEPS skein_images skein_containers crypt TIMEOUT 180)
