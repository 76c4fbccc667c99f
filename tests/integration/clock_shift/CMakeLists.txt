# Preloaded into skeind by tests/integration/wrong_clock.py. Built without sanitizers, whatever SKEIN_KIND says.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(clock_shift MODULE clock_shift.cpp)
target_include_directories(clock_shift PRIVATE ${PROJECT_SOURCE_DIR})  # cpp_lint names files from there
target_compile_options(clock_shift PRIVATE -O2 ${skein_warnings})
target_link_libraries(clock_shift PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(clock_shift PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
