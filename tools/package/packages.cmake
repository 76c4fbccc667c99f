# The Debian packages, made by CPack: one for each component of CMakeLists.txt. tools/package/package runs it.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME skein)
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_CONTACT "Skein maintainers <root@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_OUTPUT_FILE_PREFIX ${PROJECT_BINARY_DIR}/packages)
set(CPACK_COMPONENTS_ALL skein docker dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)  # a third of xz's time; Debian 12's dpkg reads it

# Depends: the libraries, by dpkg-shlibdeps, and the programs that the daemon runs.
set(CPACK_DEBIAN_SKEIN_PACKAGE_NAME skein)
set(CPACK_DEBIAN_SKEIN_DESCRIPTION "runs containers on a cluster, controlled with the docker client
Skein works like Docker's Swarm mode. Every change to the cluster is an event in a log that all managers keep.
Containers keep running while the daemon is stopped or replaced.

This package contains the daemon skeind and the client skein.")
set(CPACK_DEBIAN_SKEIN_PACKAGE_DEPENDS
    "crun, conmon, catatonit | tini, nftables, iproute2, procps, wireguard-tools, passwd, \
init-system-helpers (>= 1.54)")
set(CPACK_DEBIAN_SKEIN_PACKAGE_RECOMMENDS
    "ca-certificates, curl, btrfs-progs, rsync, restic, wireguard-go")  # curl: for the tour
# wireguard-tools recommends this name. For a machine with a kernel of its own, apt would install one of Debian's.
set(CPACK_DEBIAN_SKEIN_PACKAGE_PROVIDES "wireguard-modules (= 1.0.0)")
pkg_check_modules(nats QUIET libnats)
string(REGEX MATCH "^[0-9]+\\.[0-9]+" nats_abi "${nats_VERSION}")
set(CPACK_DEBIAN_SKEIN_PACKAGE_SUGGESTS
    "skein-docker, docker-ce-cli | docker-cli, haproxy, iptables, apparmor, git, librdkafka1, libnats${nats_abi}")
set(CPACK_DEBIAN_SKEIN_DEBUGINFO_PACKAGE ON)
set(CPACK_DEBIAN_SKEIN_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/skein/conffiles;${CMAKE_CURRENT_SOURCE_DIR}/skein/postinst"
    "${CMAKE_CURRENT_SOURCE_DIR}/skein/preinst;${CMAKE_CURRENT_SOURCE_DIR}/skein/prerm"
    "${CMAKE_CURRENT_SOURCE_DIR}/skein/postrm")

# Docker's own client, docker-ce-cli, may be installed beside it. That one conflicts with docker.io and docker-engine,
# so these names are not provided.
set(CPACK_DEBIAN_DOCKER_PACKAGE_NAME skein-docker)
set(CPACK_DEBIAN_DOCKER_DESCRIPTION "Skein in the place of Docker's engine
For programs that expect dockerd, docker.service or /var/run/docker.sock. Without Docker's own client, docker is the
client of Skein.")
set(CPACK_DEBIAN_DOCKER_PACKAGE_ARCHITECTURE all)
set(CPACK_DEBIAN_DOCKER_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_DOCKER_PACKAGE_DEPENDS "skein, init-system-helpers (>= 1.54)")
set(CPACK_DEBIAN_DOCKER_PACKAGE_PROVIDES "docker-ce")
set(CPACK_DEBIAN_DOCKER_PACKAGE_CONFLICTS "docker-ce, docker.io, docker-engine, moby-engine, podman-docker")
set(CPACK_DEBIAN_DOCKER_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/skein-docker/postinst;${CMAKE_CURRENT_SOURCE_DIR}/skein-docker/prerm"
    "${CMAKE_CURRENT_SOURCE_DIR}/skein-docker/postrm")

set(CPACK_DEBIAN_DEV_PACKAGE_NAME skein-dev)
set(CPACK_DEBIAN_DEV_DESCRIPTION "Skein's event stream for programs in C++
The protobuf messages of the events, the gRPC client of the daemon's control socket, and CMake package files.")
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "libprotobuf-dev, libgrpc++-dev, pkg-config")

include(CPack)
