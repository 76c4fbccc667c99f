# Build these by name. `tools/check --release` builds them all, so that a change which breaks one is noticed.

# Every *_bench.cpp here is part of one program. Run one kind: skein_bench --benchmark_filter=View
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
list(FILTER sources EXCLUDE REGEX "(mesh_bench|long_log|past_askers|stream_followers)[.]cpp$")
if(sources)
  add_executable(skein_bench ${sources})
  target_include_directories(skein_bench PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_compile_options(skein_bench PRIVATE ${skein_warnings})
  target_link_libraries(skein_bench PRIVATE skein_actors skein_system benchmark::benchmark_main)
  target_sources(skein_bench PRIVATE ${PROJECT_SOURCE_DIR}/tools/skeind/allocator.cpp)  # as skeind
  target_link_libraries(skein_bench PRIVATE jemalloc)
endif()

# Small, with the lab of the mesh's tests: tests/guest/in_guest.py can run it.
set(lab ${PROJECT_SOURCE_DIR}/tests/netmesh)
add_executable(mesh_bench mesh_bench.cpp ${lab}/lab.cpp ${lab}/swarm_lab.cpp ${lab}/echo.cpp
  ${lab}/network_steps.cpp)
target_include_directories(mesh_bench PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
target_compile_options(mesh_bench PRIVATE ${skein_warnings})
target_link_libraries(mesh_bench PRIVATE skein_netmesh GTest::gtest benchmark::benchmark)

# For history_times.py, and for integration tests that need a long log.
add_executable(long_log long_log.cpp)
target_link_libraries(long_log PRIVATE skein_node)
add_executable(past_askers past_askers.cpp)
target_link_libraries(past_askers PRIVATE skein_cli)
add_executable(stream_followers stream_followers.cpp)  # for stream_times.py
target_link_libraries(stream_followers PRIVATE skein_cli)
foreach(tool long_log past_askers stream_followers)
  target_include_directories(${tool} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_compile_options(${tool} PRIVATE ${skein_warnings})
  skein_use_precompiled(${tool} skein_headers)
  set_target_properties(${tool} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endforeach()
skein_release_only(skein_bench mesh_bench past_askers stream_followers)
target_link_options(long_log PRIVATE ${skein_quick_link})
