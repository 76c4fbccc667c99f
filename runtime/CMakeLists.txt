# There are few libraries, because each batch of sources compiles the same headers again. The linker takes whole
# batches, so skein_entry and skein_node hold the code that the client does not need.
# tests/tidy/rules_layout.py says which folder may use which.
add_subdirectory(containers/processes/stub)
skein_library(skein_system FOLDERS attempts identity images input plugins system template
              DEPS skein_event_loop skein_events skein::archive skein::curl skein::isal skein::zlib re2 OpenSSL::SSL
                   spdlog::spdlog nlohmann_json::nlohmann_json)
skein_library(skein_query FOLDERS http query DEPS skein_system)
skein_library(skein_containers FOLDERS build containers WITHOUT containers/networks containers/standalone
              DEPS skein_query skein_plan skein_systemd_stub skein::seccomp)
skein_library(skein_api FOLDERS api event_stream history DEPS skein_containers)
skein_library(skein_wire FOLDERS control grpc proof volumes wire
              DEPS skein_api skein_raft skein_control_wire skein_peer_stubs)
skein_library(skein_entry FOLDERS acme alarms catalog entry DEPS skein_query skein_netmesh)
skein_library(skein_node FOLDERS access console containers/networks containers/standalone node swarm
              DEPS skein_wire skein_entry skein_actors)

# The files of the console's page, compressed, as a C++ source. React is Debian's.
set(react /usr/share/nodejs)
file(GLOB page CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/console/page/*)
set(files ${page} react.js=${react}/react/umd/react.production.min.js
          react-dom.js=${react}/react-dom/umd/react-dom.production.min.js)
set(embed ${PROJECT_SOURCE_DIR}/tools/build/embed_files.py)
set(source ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp)
add_custom_command(OUTPUT ${source} COMMAND ${embed} ${source} ${files} DEPENDS ${page} ${embed})
skein_small_sources(skein_node ${source})
