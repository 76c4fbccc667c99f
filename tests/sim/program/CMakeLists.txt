# What tools/sim runs.
add_executable(skein_simulate main.cpp)
target_compile_options(skein_simulate PRIVATE ${skein_warnings})
target_link_libraries(skein_simulate PRIVATE skein_sim_managers CLI11::CLI11)
set_target_properties(skein_simulate PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
add_test(NAME simulate COMMAND skein_simulate --seeds 3 --steps 500 --from 7)
skein_add_to_sets(simulate)
skein_release_only(skein_simulate)
