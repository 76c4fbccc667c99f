# What the builds with sanitizers need. In other kinds these targets exist only for cpp_lint.

# In the tsan kind, every program that uses CAF or gRPC links the object file for that library.
function(skein_hand_overs name library)
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${name}.cpp)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${skein_warnings} -O0)  # see replaced_function.h
  if(SKEIN_KIND STREQUAL "tsan")
    target_link_libraries(${library} INTERFACE $<TARGET_OBJECTS:${name}> ${name})
  endif()
endfunction()
skein_hand_overs(caf_hand_overs skein_caf)
skein_hand_overs(grpc_hand_overs skein_grpc_library)

add_executable(planted_faults EXCLUDE_FROM_ALL planted_faults.cpp ${PROJECT_SOURCE_DIR}/actors/base/caf_system.cpp)
target_include_directories(planted_faults PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(planted_faults PRIVATE ${skein_warnings})
target_link_libraries(planted_faults PRIVATE skein::caf)
set_target_properties(planted_faults PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

set(cases_of_asan MemoryErrors)
set(cases_of_tsan Races)
if(DEFINED cases_of_${SKEIN_KIND})
  skein_python_test(planted_faults_test ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                    ${CMAKE_CURRENT_SOURCE_DIR}/planted_faults_test.py ${cases_of_${SKEIN_KIND}})
  set_target_properties(planted_faults PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_dependencies(sanitized_tests planted_faults)
endif()
