# The program is one line, so that tests can run all of it.
add_subdirectory(lazy_curl)
skein_library(skein_cli WITHOUT main.cpp DEPS skein_wire skein_actors skein::yaml CLI11::CLI11)
include(compose/schemas.cmake)
include(machine/files.cmake)

add_executable(skein main.cpp)
target_compile_options(skein PRIVATE ${skein_warnings})
target_link_libraries(skein PRIVATE skein_cli)
skein_use_precompiled(skein skein_headers)
set_target_properties(skein PROPERTIES SKEIN_QUICK_START ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
