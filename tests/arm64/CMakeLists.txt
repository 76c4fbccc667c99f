# What `tools/check --arm64` needs besides the unit tests. In other kinds the target exists only for cpp_lint.
add_library(exec_in_qemu OBJECT EXCLUDE_FROM_ALL exec_in_qemu.cpp)
target_include_directories(exec_in_qemu PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(exec_in_qemu PRIVATE ${skein_warnings})
target_compile_definitions(exec_in_qemu PRIVATE SKEIN_QEMU="${SKEIN_QEMU}" SKEIN_QEMU_CPU="${SKEIN_QEMU_CPU}")
if(SKEIN_KIND STREQUAL "arm64")
  target_link_libraries(skein_base INTERFACE $<TARGET_OBJECTS:exec_in_qemu> exec_in_qemu)

  # tools/check sets SKEIN_BUILD_DIR to this machine's own build tree.
  add_test(NAME mixed_test COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                                   ${CMAKE_CURRENT_SOURCE_DIR}/mixed_test.py)
  list(JOIN CMAKE_CROSSCOMPILING_EMULATOR " " qemu)
  set_tests_properties(mixed_test PROPERTIES LABELS arm64
                       ENVIRONMENT "SKEIN_ARM64_BUILD=${PROJECT_BINARY_DIR};SKEIN_QEMU=${qemu}")
  skein_time_limit(mixed_test 120)
endif()
