# Whole managers; the swarm itself is that of the actors' own tests.
set(actors_tests ${PROJECT_SOURCE_DIR}/tests/actors)
skein_test_library(skein_sim_managers DEPS skein_sim skein_actors skein_test_support GTest::gtest)
skein_batches(swarm_sources test_swarm ${actors_tests}/test_swarm.cpp ${actors_tests}/test_host.cpp
              ${actors_tests}/test_role.cpp)
target_sources(skein_sim_managers PRIVATE ${swarm_sources})
skein_test(sim_managers_test BESIDE_LIBRARY DEPS skein_sim_managers TIMEOUT 600)
