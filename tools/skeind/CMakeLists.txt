add_executable(skeind main.cpp)
target_compile_options(skeind PRIVATE ${skein_warnings})
target_link_libraries(skeind PRIVATE skein_node)
skein_use_precompiled(skeind skein_headers)
if(NOT SKEIN_KIND MATCHES "asan|tsan")  # which brings an allocator of its own
  skein_small_sources(skeind allocator.cpp)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")  # Debian 12's linkers cannot do it for arm64
    target_link_options(skeind PRIVATE -Wl,-z,pack-relative-relocs)  # 0.9 MiB that are read at each start
  endif()
  target_link_libraries(skeind PRIVATE jemalloc)  # many threads, small messages: a third more commands a second
endif()
set_target_properties(skeind PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
