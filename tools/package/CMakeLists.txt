# What `cmake --install` installs, by Debian package; packages.cmake makes the packages of it.
include(GNUInstallDirs)

# Man pages and completions are what the programs themselves print. Only packaging and installing need them, so no test
# waits for them.
set(made ${CMAKE_CURRENT_BINARY_DIR}/made)
add_custom_command(
  OUTPUT ${made}/stamp
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/describe_programs.py ${PROJECT_BINARY_DIR}/bin ${made}
  DEPENDS skeind skein describe_programs.py
  COMMENT "Making man pages and completions"
  VERBATIM)
add_custom_target(package_files DEPENDS ${made}/stamp skeind skein whoami_image skein_proto skein_control_wire)

# ---- skein: a node ----
install(TARGETS skeind skein COMPONENT skein)
if(skein_runtime_dir)  # tools/build/toolchain.cmake
  set_target_properties(skeind skein PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
  install(DIRECTORY ${skein_runtime_dir} DESTINATION lib COMPONENT skein)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} --version OUTPUT_VARIABLE said COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "^[^\n]+" skein_compiler_build "${said}")
  configure_file(skein/gcc-runtime.in gcc-runtime @ONLY)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/gcc-runtime DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT skein)
endif()
install(PROGRAMS ${PROJECT_SOURCE_DIR}/tools/quickstart DESTINATION ${CMAKE_INSTALL_BINDIR} RENAME skein-quickstart
        COMPONENT skein)
install(FILES skein/skeind.service skein/skeind.socket DESTINATION lib/systemd/system COMPONENT skein)
install(FILES ${PROJECT_BINARY_DIR}/bin/whoami.tar DESTINATION ${CMAKE_INSTALL_DATADIR}/skein COMPONENT skein)
install(FILES skein/prometheus-rules.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/skein COMPONENT skein)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/events/proto DESTINATION ${CMAKE_INSTALL_DATADIR}/skein/proto/events
        COMPONENT skein FILES_MATCHING PATTERN "*.proto")
install(DIRECTORY ${made}/share/ DESTINATION ${CMAKE_INSTALL_DATADIR} COMPONENT skein)
install(FILES ${PROJECT_SOURCE_DIR}/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT skein)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT skein)
# Not by a plain `cmake --install`: that would replace what the administrator has written.
install(FILES skein/skeind.json DESTINATION /etc/skein COMPONENT skein EXCLUDE_FROM_ALL)

# ---- skein-docker: under the names of Docker's engine ----
install(PROGRAMS skein-docker/dockerd DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT docker EXCLUDE_FROM_ALL)
install(FILES skein-docker/docker.service skein-docker/docker.socket DESTINATION lib/systemd/system COMPONENT docker
        EXCLUDE_FROM_ALL)
install(FILES skein-docker/docker.conf DESTINATION lib/systemd/system/skeind.service.d COMPONENT docker
        EXCLUDE_FROM_ALL)

# ---- skein-dev: reading the event stream in C++ ----
include(CMakePackageConfigHelpers)
set(config_dir ${CMAKE_INSTALL_LIBDIR}/cmake/skein)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/skeinConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES skein-dev/skeinConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/skeinConfigVersion.cmake
        DESTINATION ${config_dir} COMPONENT dev)
install(TARGETS skein_proto skein_control_wire ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/events/proto ${PROJECT_BINARY_DIR}/events/proto
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/skein/events COMPONENT dev
        FILES_MATCHING PATTERN "*.proto" PATTERN "*.pb.h" PATTERN "CMakeFiles" EXCLUDE)
install(DIRECTORY skein-dev/example DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/skein-dev COMPONENT dev)

include(packages.cmake)
