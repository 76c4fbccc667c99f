# What needs more than this machine's kernel may have: Debian's own, in qemu.
skein_python_test(netmesh_in_guest ${CMAKE_CURRENT_SOURCE_DIR}/in_guest.py netmesh_in_guest $<TARGET_FILE:netmesh_test>
                  --gtest_filter=By/*ipvs:By/SctpTest.*:SealingTest.*:*/OwnNetworksTest.*)
set_property(TEST netmesh_in_guest APPEND PROPERTY ENVIRONMENT SKEIN_TEST_IPVS=1)
set_tests_properties(netmesh_in_guest PROPERTIES TIMEOUT 600)
set_property(TEST netmesh_in_guest APPEND PROPERTY LABELS guest)
