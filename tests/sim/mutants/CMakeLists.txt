# Broken copies of what ships, in one program with its own copy of the other sources of Raft and the simulator.
set(script ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
execute_process(COMMAND ${Python3_EXECUTABLE} -B ${script} --files OUTPUT_VARIABLE files COMMAND_ERROR_IS_FATAL ANY)
list(TRANSFORM files PREPEND ${CMAKE_CURRENT_BINARY_DIR}/ OUTPUT_VARIABLE broken)
list(TRANSFORM files PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE sound)
add_custom_command(
  OUTPUT ${broken} ${CMAKE_CURRENT_BINARY_DIR}/mutants.inc
  COMMAND ${Python3_EXECUTABLE} -B ${script} ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
  DEPENDS ${script} ${sound})
set_source_files_properties(${broken} PROPERTIES COMPILE_OPTIONS -w)

file(GLOB others CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/events/raft/*.cpp ${PROJECT_SOURCE_DIR}/tests/sim/*.cpp)
list(FILTER others EXCLUDE REGEX "_test\\.cpp$")
list(REMOVE_ITEM others ${sound})
skein_batches(others mutants_others ${others})

skein_test(mutants_test DEPS skein_faulty_log TIMEOUT 600)
set(by_hand ${PROJECT_SOURCE_DIR}/tests/events/raft)
target_sources(mutants_test PRIVATE ${broken} ${others} ${CMAKE_CURRENT_BINARY_DIR}/mutants.inc
               ${by_hand}/machine.cpp ${by_hand}/paper_test.cpp ${by_hand}/single_voter_test.cpp)
