# One program of all targets: *_fuzz.cpp of every owner. With clang and -DSKEIN_LIBFUZZER=ON also one for libFuzzer.
set(skein_fuzzed skein_api skein_containers skein_system skein_query skein_events skein_raft
    skein_netmesh skein_wire skein_entry skein_plan skein_test_support skein::yaml)
# The readers of daemon.json, access rules, Traefik's rules and compose files, without their libraries, which need all
# actors.
set(skein_fuzzed_sources ${PROJECT_SOURCE_DIR}/runtime/node/config/config_file.cpp
    ${PROJECT_SOURCE_DIR}/runtime/node/config/flag_table.cpp ${PROJECT_SOURCE_DIR}/runtime/access/access_rules.cpp
    ${PROJECT_SOURCE_DIR}/tools/skein/migrate/traefik_rule.cpp)
foreach(name IN ITEMS env_file fields support types variables yaml)
  list(APPEND skein_fuzzed_sources ${PROJECT_SOURCE_DIR}/tools/skein/compose/compose_${name}.cpp)
endforeach()
list(APPEND skein_fuzzed_sources ${PROJECT_SOURCE_DIR}/tools/skein/format/text_format.cpp)
skein_test(fuzz_test DEPS ${skein_fuzzed} TIMEOUT 300)
target_sources(fuzz_test PRIVATE ${skein_fuzzed_sources})

if(SKEIN_LIBFUZZER)
  file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cpp)
  add_executable(skein_fuzz libfuzzer/entry.cpp fuzz.cpp ${targets} ${skein_fuzzed_sources})
  target_include_directories(skein_fuzz PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_link_libraries(skein_fuzz PRIVATE ${skein_fuzzed})
  target_link_options(skein_fuzz PRIVATE -fsanitize=fuzzer)
endif()
