# Data and programs of earlier releases, where there are some: tools/check says in SKEIN_RELEASES where.
set(releases "$ENV{SKEIN_RELEASES}")
if(releases AND EXISTS "${releases}/check")
  skein_python_test(releases ${CMAKE_CURRENT_SOURCE_DIR}/releases.py "${releases}/check")
  set_tests_properties(releases PROPERTIES TIMEOUT 900 LABELS integration)  # it starts six daemons, one after another
  skein_python_test(release_upgrade ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                    ${CMAKE_CURRENT_SOURCE_DIR}/upgrade_test.py)
  set_tests_properties(release_upgrade PROPERTIES TIMEOUT 300 LABELS integration)
  skein_python_test(release_log_level ${PROJECT_SOURCE_DIR}/tests/support/cases.py
                    ${CMAKE_CURRENT_SOURCE_DIR}/log_level_test.py)
  set_tests_properties(release_log_level PROPERTIES TIMEOUT 300 LABELS integration)
endif()
