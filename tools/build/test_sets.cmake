# Which stage of tools/check builds and runs which test program. The stages select by these labels and targets:
#
#   label      target           programs
#   (any)      all              all that do not have the label "release"
#   unit       unit_tests       those that need neither root nor containers
#   release    release_tests    those that only `tools/check --release` runs
#   sanitized  sanitized_tests  those that run in this kind of build, if it is asan or tsan

# These are slow or need large packages, and what they test rarely breaks. What users rely on with every change does
# not belong here: stored data, upgrades and the commands of the README.
set(skein_release_tests
    # other systems: qemu, fresh Debians with systemd, firewalls, Ansible, PostgreSQL, rclone, Node.js, SeaweedFS
    netmesh_in_guest package_test machine_host_test real_firewalls_test automation_test database_test
    real_volume_plugins_test javascript_clients_test s3_backup_test power_cut_test guest_pools_test
    archive_test debian_13_test traefik_update_test confinement_in_guest foreign_rules_test first_application_test
    tunnel_in_guest debian_13_in_guest same_as_traefik_test many_hosts_test
    # `skein machine`, of which machine_test stays in the plain check
    machine_tour_test machine_ecs_test tools_skein_ecs_driver_test
    # hundreds of builds, compared with those of dockerd
    generated_builds_test recorded_builds_test
    # a leader killed at each step of an order, a renewal under load, Chromium
    acme_orders_test
    # endurance
    simulate_healthy age_test oversized_requests_test silent_machine_test many_nodes_test
    # clang-tidy on the files that have not changed, too
    cpp_lint_of_all
    # tests of the simulator itself
    mutants_test simulate)

# The sanitizers run the unit tests and these.
set(skein_sanitized_tests concurrent_commands_test service_test planted_faults_test)

# These never run two threads at once, so ThreadSanitizer has nothing to find in them.
set(skein_single_threaded_tests
    events_domain_test events_proof_test raft_test views_test plan_test input_test fuzz_test sim_test sim_managers_test
    sim_causes_test sim_retention_test sim_volumes_test actors_revert_test)

# These start first, so that the run does not end with one of them alone.
set(skein_long_tests
    releases readme_test netmesh_test machine_test swarm_test client_test restored_swarm_test netmesh_in_guest
    machine_tour_test machine_host_test age_test package_test archive_test debian_13_test)

add_custom_target(unit_tests)
add_custom_target(release_tests)
add_custom_target(sanitized_tests)

# skein_release_only(TARGET...): `all` does not build these; `tools/check --release` does.
function(skein_release_only)
  set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(release_tests ${ARGN})
endfunction()

# skein_add_to_sets(NAME [UNIT]): gives test NAME its labels, and adds target NAME, if there is one, to their targets.
function(skein_add_to_sets name)
  cmake_parse_arguments(arg "UNIT" "" "" ${ARGN})
  set(labels "")
  if(name IN_LIST skein_release_tests)
    set(labels release)
  elseif(arg_UNIT)
    set(labels unit)
  endif()
  if(SKEIN_KIND MATCHES "asan|tsan" AND (labels STREQUAL "unit" OR name IN_LIST skein_sanitized_tests)
     AND NOT (SKEIN_KIND STREQUAL "tsan" AND name IN_LIST skein_single_threaded_tests))
    list(APPEND labels sanitized)
  endif()
  set_property(TEST ${name} APPEND PROPERTY LABELS ${labels})
  if(name IN_LIST skein_long_tests)
    set_tests_properties(${name} PROPERTIES COST 1000)
  endif()
  if(TARGET ${name})
    foreach(label IN LISTS labels)
      add_dependencies(${label}_tests ${name})
    endforeach()
    if("release" IN_LIST labels)
      skein_release_only(${name})
    endif()
  endif()
endfunction()

# skein_time_limit(NAME SECONDS): of a test. A sanitizer makes a program several times slower, and qemu more so.
function(skein_time_limit name seconds)
  if(SKEIN_KIND MATCHES "asan|tsan")
    math(EXPR seconds "${seconds} * 4")
  elseif(SKEIN_KIND STREQUAL "arm64")
    math(EXPR seconds "${seconds} * 20")
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${seconds})
endfunction()
