# The tests of the event log's files again, with the pages of 16 and 64 KiB that some arm64 kernels have.
add_library(large_pages MODULE large_pages.cpp)
target_include_directories(large_pages PRIVATE ${PROJECT_SOURCE_DIR})  # cpp_lint names files from there
target_compile_options(large_pages PRIVATE ${skein_warnings})
target_link_libraries(large_pages PRIVATE ${CMAKE_DL_LIBS})
skein_release_only(large_pages)

function(skein_large_pages_test program kib)
  set(name ${program}_${kib}k)
  math(EXPR bytes "${kib} * 1024")
  # GoogleTest names the file of results by the program, and count_results.py looks for the name of the test.
  add_test(NAME ${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
           COMMAND sh -c "GTEST_OUTPUT=\${SKEIN_RESULTS:+json:$SKEIN_RESULTS/${name}.json} exec \"$0\" --gtest_brief=1"
                   $<TARGET_FILE:${program}>)
  set_tests_properties(${name} PROPERTIES LABELS release TIMEOUT 600
                       ENVIRONMENT "LD_PRELOAD=$<TARGET_FILE:large_pages>;SKEIN_TEST_PAGE_BYTES=${bytes}")
endfunction()
foreach(kib IN ITEMS 16 64)
  skein_large_pages_test(store_test ${kib})
  skein_large_pages_test(runtime_proof_test ${kib})
endforeach()
