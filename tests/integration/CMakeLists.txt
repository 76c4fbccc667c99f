# Real daemons, real containers, the stock docker CLI. Each file is a program of its own, so that they run side by side.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_test.py)
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME_WE)
  skein_python_test(${name} ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${file})
  skein_time_limit(${name} 600)
  set_property(TEST ${name} APPEND PROPERTY LABELS integration)
endforeach()
skein_time_limit(archive_test 1200)
skein_time_limit(debian_13_test 7200)  # its first run compiles both programs
set_tests_properties(silent_machine_test PROPERTIES RUN_SERIAL ON)  # it keeps every core busy
add_dependencies(sanitized_tests skeind skein whoami_image)
# The example of docs/user/programs.md, for paste_back_test; package_test builds it from the package.
add_executable(example_create ${PROJECT_SOURCE_DIR}/tools/package/skein-dev/example/create.cpp)
target_include_directories(example_create PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(example_create PRIVATE ${skein_test_flags})
set_target_properties(example_create PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
target_link_options(example_create PRIVATE ${skein_quick_link})
target_link_libraries(example_create PRIVATE skein_control_wire)

# Routes, backups and the mesh again with the newest programs that Debian has, and some with those of Debian 13.
function(skein_test_with_programs release name)
  file(GLOB file ${CMAKE_CURRENT_SOURCE_DIR}/*/${name}.py)
  set(command ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/support/cases.py ${file})
  if(NOT file)
    set(command $<TARGET_FILE:${name}>)
  endif()
  list(APPEND skein_release_tests ${release}_${name})
  skein_python_test(${release}_${name} ${PROJECT_SOURCE_DIR}/tests/support/with_programs.py ${release} ${command})
  skein_time_limit(${release}_${name} 900)
endfunction()
foreach(name IN ITEMS routes_test route_traffic_test route_changes_test route_mixups_test route_requests_test
        many_hosts_test certificates_test volume_backup_test backup_faults_test repository_faults_test s3_backup_test
        netmesh_test overlay_test firewall_test run_test compiled_filters_test)
  skein_test_with_programs(sid ${name})
endforeach()
foreach(name IN ITEMS route_traffic_test route_mixups_test repository_faults_test)
  skein_test_with_programs(trixie ${name})
endforeach()
