# Data and programs of earlier releases: tools/check says in SKEIN_RELEASES where they are.
set(releases "$ENV{SKEIN_RELEASES}")
skein_python_test(releases ${CMAKE_CURRENT_SOURCE_DIR}/releases.py "${releases}/check")
skein_python_test(release_upgrade ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py)
skein_python_test(release_log_level ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/log_level_test.py)
skein_python_test(release_old_history ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/old_history_test.py)
skein_python_test(release_mixed_cluster ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/mixed_cluster_test.py)
skein_python_test(release_mixed_output ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/mixed_output_test.py)
skein_python_test(release_tunnel_switch ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                  ${CMAKE_CURRENT_SOURCE_DIR}/tunnel_switch_test.py)
set_property(TEST release_old_history release_mixed_cluster release_mixed_output release_tunnel_switch
             APPEND PROPERTY LABELS integration)
skein_time_limit(release_tunnel_switch 300)
skein_time_limit(releases 900)  # it starts six daemons, one after another
skein_time_limit(release_upgrade 300)
skein_time_limit(release_log_level 300)
skein_time_limit(release_mixed_cluster 300)
skein_time_limit(release_mixed_output 300)
set_property(TEST releases release_upgrade release_log_level APPEND PROPERTY LABELS integration)
if(NOT releases OR NOT EXISTS "${releases}/check")
  set_tests_properties(release_old_history release_mixed_cluster release_mixed_output PROPERTIES DISABLED ON)
  set_tests_properties(release_tunnel_switch PROPERTIES DISABLED ON)
  set_tests_properties(releases release_upgrade release_log_level PROPERTIES DISABLED ON)  # counted as skipped
endif()
