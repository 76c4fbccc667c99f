# The CLI in three layers: what all tools share, a library for each tool, and the commands. The program is one line.
skein_sources(sources)
list(REMOVE_ITEM sources ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
set(shared_pattern "/skein/(client/[^/]+|flags/[^/]+|format/[^/]+|session[.]cpp|usage[.]cpp)$")
set(base_sources ${sources})
list(FILTER base_sources INCLUDE REGEX ${shared_pattern})
list(FILTER sources EXCLUDE REGEX ${shared_pattern})

function(skein_cli_layer name)
  skein_batches(batches ${name} ${ARGN})
  add_library(${name} STATIC ${batches})
  target_compile_options(${name} PRIVATE ${skein_options})
endfunction()

skein_cli_layer(skein_cli_base ${base_sources})
target_link_libraries(skein_cli_base PUBLIC skein_control_wire skein_grpc skein_history skein_event_stream skein_api
  skein_system skein_domain CLI11::CLI11 fmt::fmt skein::curl)
foreach(folder IN ITEMS lazy_curl compose machine migrate rehearsal ship)
  add_subdirectory(${folder})
endforeach()
skein_cli_layer(skein_cli ${sources})
target_link_libraries(skein_cli PUBLIC skein_compose skein_machine skein_migrate skein_cli_rehearsal skein_ship
  skein_proof skein_log_proof skein_wire skein_volumes)

add_executable(skein main.cpp)
target_compile_options(skein PRIVATE ${skein_options})
target_link_libraries(skein PRIVATE skein_cli)
set_target_properties(skein PROPERTIES SKEIN_QUICK_START ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
