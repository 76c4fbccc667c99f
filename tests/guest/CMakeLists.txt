# What needs more than this machine's kernel may have: Debian's own, in qemu.
skein_python_test(netmesh_in_guest ${CMAKE_CURRENT_SOURCE_DIR}/in_guest.py netmesh_in_guest $<TARGET_FILE:netmesh_test>
                  --gtest_filter=By/*ipvs:By/SctpTest.*:SealingTest.*:FlowsTest.*:*/OwnNetworksTest.*)
set_property(TEST netmesh_in_guest APPEND PROPERTY ENVIRONMENT SKEIN_TEST_IPVS=1)
set_tests_properties(netmesh_in_guest PROPERTIES TIMEOUT 600)
set_property(TEST netmesh_in_guest APPEND PROPERTY LABELS guest)

foreach(name IN ITEMS confinement_in_guest tunnel_in_guest)
  skein_python_test(${name} ${CMAKE_CURRENT_SOURCE_DIR}/full_guest.py ${Python3_EXECUTABLE}
                    ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT
               PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/integration:${PROJECT_SOURCE_DIR}/tests/integration/swarm)
  # Emulated daemons meet the lab's time limits only with both cores.
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 RUN_SERIAL ON)
  set_property(TEST ${name} APPEND PROPERTY LABELS guest)
endforeach()

skein_python_test(debian_13_in_guest ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/debian_13_in_guest.py)
set_property(TEST debian_13_in_guest APPEND PROPERTY ENVIRONMENT
             PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/integration:${PROJECT_SOURCE_DIR}/tests/integration/tools)
set_tests_properties(debian_13_in_guest PROPERTIES TIMEOUT 2400 RUN_SERIAL ON)
set_property(TEST debian_13_in_guest APPEND PROPERTY LABELS guest)

add_executable(pool_writer pool_writer.cpp)
target_include_directories(pool_writer PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(pool_writer PRIVATE ${skein_warnings} ${skein_test_flags})
target_link_options(pool_writer PRIVATE ${skein_quick_link})
target_link_libraries(pool_writer PRIVATE skein_wire)
set_target_properties(pool_writer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
skein_release_only(pool_writer)
foreach(name IN ITEMS power_cut_test guest_pools_test)
  skein_python_test(${name} ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(${name} PROPERTIES TIMEOUT 600)
  set_property(TEST ${name} APPEND PROPERTY LABELS guest)
endforeach()

if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")  # the guest is such a machine; counted as skipped
  set_tests_properties(netmesh_in_guest confinement_in_guest tunnel_in_guest power_cut_test guest_pools_test
                       debian_13_in_guest PROPERTIES DISABLED ON)
endif()
