skein_python_test(tidy ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR})
set_tests_properties(tidy PROPERTIES RUN_SERIAL ON)  # beside other tests, a slow machine needs nearly its time limit
skein_python_test(tidy_test ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)

find_program(SKEIN_CLANG_FORMAT clang-format)
if(SKEIN_CLANG_FORMAT)
  file(GLOB_RECURSE formatted CONFIGURE_DEPENDS
    ${PROJECT_SOURCE_DIR}/events/*.h ${PROJECT_SOURCE_DIR}/events/*.cpp ${PROJECT_SOURCE_DIR}/actors/*.h
    ${PROJECT_SOURCE_DIR}/actors/*.cpp ${PROJECT_SOURCE_DIR}/netmesh/*.h ${PROJECT_SOURCE_DIR}/netmesh/*.cpp
    ${PROJECT_SOURCE_DIR}/runtime/*.h ${PROJECT_SOURCE_DIR}/runtime/*.cpp ${PROJECT_SOURCE_DIR}/tools/*.h
    ${PROJECT_SOURCE_DIR}/tools/*.cpp ${PROJECT_SOURCE_DIR}/tests/*.h ${PROJECT_SOURCE_DIR}/tests/*.cpp)
  add_test(NAME format COMMAND ${SKEIN_CLANG_FORMAT} --dry-run -Werror ${formatted})
else()
  add_test(NAME format COMMAND false)
  set_tests_properties(format PROPERTIES DISABLED ON)  # counted as skipped
endif()
foreach(rules checklists docs batches input messages)
  skein_python_test(rules_${rules}_test ${PROJECT_SOURCE_DIR}/tests/support/cases.py
    ${CMAKE_CURRENT_SOURCE_DIR}/rules_${rules}_test.py)
endforeach()
skein_python_test(kept_findings_test ${PROJECT_SOURCE_DIR}/tests/support/cases.py
  ${CMAKE_CURRENT_SOURCE_DIR}/kept_findings_test.py)

# Built with the headers of the clang-tidy that loads it. Without them, cpp_lint finds the same in twice the time.
find_program(SKEIN_CLANG_TIDY_22 clang-tidy-22)
if(SKEIN_CLANG_TIDY_22 AND SKEIN_KIND MATCHES "release|debug")
  file(REAL_PATH ${SKEIN_CLANG_TIDY_22} program)
  get_filename_component(headers ${program}/../../include ABSOLUTE)
  if(EXISTS ${headers}/clang/AST/ASTConsumer.h AND EXISTS ${headers}/llvm/Support/Registry.h)
    add_library(own_declarations MODULE own_declarations.cpp)
    target_include_directories(own_declarations SYSTEM PRIVATE ${headers})
    target_compile_options(own_declarations PRIVATE ${skein_quick_flags} -g0 -fno-rtti)
    set_target_properties(own_declarations PROPERTIES PREFIX "")
  endif()
endif()
skein_python_test(cpp_lint_test ${PROJECT_SOURCE_DIR}/tests/support/cases.py
  ${CMAKE_CURRENT_SOURCE_DIR}/cpp_lint_test.py)
skein_python_test(lint ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${PROJECT_SOURCE_DIR})
skein_python_test(cpp_lint ${CMAKE_CURRENT_SOURCE_DIR}/cpp_lint.py ${PROJECT_BINARY_DIR} --recent)
skein_python_test(cpp_lint_of_all ${CMAKE_CURRENT_SOURCE_DIR}/cpp_lint.py ${PROJECT_BINARY_DIR})
# They start first, and run at the lowest priority for as long as the other tests do.
set_tests_properties(cpp_lint cpp_lint_of_all PROPERTIES TIMEOUT 3600 COST 10000)
