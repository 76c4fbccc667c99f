cmake_minimum_required(VERSION 4.4)
project(skein VERSION 0.4.0 LANGUAGES C CXX)

# Build kinds: -DSKEIN_KIND=release (default), debug, asan, tsan, arm64 (by tools/build/build).
set(SKEIN_KIND "release" CACHE STRING "release, debug, asan, tsan or arm64")
set_property(CACHE SKEIN_KIND PROPERTY STRINGS release debug asan tsan arm64)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and a scan would preprocess each source once more
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

include(tools/build/toolchain.cmake)
include(tools/build/settings.cmake)
include(tools/build/quick_start.cmake)
include(tools/build/test_sets.cmake)
include(tools/build/precompiled.cmake)
include(tools/build/libraries.cmake)

enable_testing()
add_subdirectory(events)
skein_precompile(skein_headers)
skein_precompile(skein_test_headers HEADERS <gmock/gmock.h> OPTIONS ${skein_test_flags} DEPS GTest::gmock)
add_subdirectory(actors)
add_subdirectory(netmesh)
add_subdirectory(runtime)
add_subdirectory(tools)
add_subdirectory(tests)
