# The stub of libsystemd, and its bytes as a library for the daemon. Other programs load it, so it has no sanitizers.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
set(symbols ${CMAKE_CURRENT_SOURCE_DIR}/symbols.ld)
add_library(systemd_stub MODULE unsupported.cpp)
target_compile_options(systemd_stub PRIVATE -O2 ${skein_warnings})
target_link_options(systemd_stub PRIVATE -nostdlib -s ${symbols} LINKER:-soname,libsystemd.so.0,-z,noseparate-code)
set_target_properties(systemd_stub PROPERTIES LINK_DEPENDS ${symbols})

set(embed ${PROJECT_SOURCE_DIR}/tools/build/embed_bytes.py)
set(source ${CMAKE_CURRENT_BINARY_DIR}/systemd_stub_bytes.cpp)
add_custom_command(OUTPUT ${source} DEPENDS systemd_stub ${embed}
  COMMAND ${Python3_EXECUTABLE} -B ${embed} ${source} systemd_stub_bytes $<TARGET_FILE:systemd_stub>)
add_library(skein_systemd_stub STATIC ${source})
