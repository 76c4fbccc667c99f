# Real daemons, real containers, the stock docker CLI. Each file is a program of its own, so that they run side by side.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_test.py)
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME_WE)
  skein_python_test(${name} ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${file})
  skein_time_limit(${name} 600)
  set_property(TEST ${name} APPEND PROPERTY LABELS integration)
endforeach()
set_tests_properties(silent_machine_test PROPERTIES RUN_SERIAL ON)  # it keeps every core busy
add_dependencies(sanitized_tests skeind skein whoami_image)
