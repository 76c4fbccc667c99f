# Compiler settings shared by every target, and the outside libraries as imported targets.

find_program(SKEIN_CCACHE ccache)
if(SKEIN_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${SKEIN_CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${SKEIN_CCACHE})
endif()

if(SKEIN_KIND STREQUAL "release")
  set(skein_kind_flags -O2 -g1)
elseif(SKEIN_KIND STREQUAL "debug")
  set(skein_kind_flags -O0 -g)
elseif(SKEIN_KIND STREQUAL "asan")
  # CAF 0.17 binds a null reference on purpose; -fno-sanitize=null keeps the rest of UBSan.
  set(skein_kind_flags -O1 -g1 -fsanitize=address,undefined -fno-sanitize=null -fno-omit-frame-pointer)
  list(APPEND skein_kind_flags -Wno-maybe-uninitialized)  # GCC 12 warns inside <regex> with this sanitizer
  add_link_options(-fsanitize=address,undefined)
elseif(SKEIN_KIND STREQUAL "tsan")
  # GCC warns that the sanitizer ignores fences, which Asio and copy_on_write use.
  set(skein_kind_flags -O1 -g1 -fsanitize=thread -fno-omit-frame-pointer -Wno-tsan)
  add_link_options(-fsanitize=thread)
else()
  message(FATAL_ERROR "SKEIN_KIND is '${SKEIN_KIND}'; use release, debug, asan or tsan")
endif()
add_compile_options(${skein_kind_flags})
add_compile_definitions(SKEIN_VERSION="${PROJECT_VERSION}")

# See skein_batches() in libraries.cmake. Small batches make a whole build slower, and a build after an edit quicker.
set(SKEIN_BATCH_SIZE 48 CACHE STRING "the most sources that are compiled at once; 1 compiles each alone")
set(SKEIN_EDITED "" CACHE STRING "sources that are compiled alone, as paths from the root; tools/build/build sets it")

# The compiler takes up to 2.5 GiB for a batch, so a machine with many cores and little memory runs fewer at a time.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "(${memory_mib} + 1280) / 2560")
if(compilers LESS 1)
  set(compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

set(skein_warnings -Wall -Wextra -Wconversion -Wshadow)
# Clang, which tools/fuzz needs, warns of other things. The last warning takes a source that another one includes for a
# header, and batches include sources (libraries.cmake).
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND skein_warnings -Werror -Wno-subobject-linkage)
endif()

find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
find_program(SKEIN_GRPC_PLUGIN grpc_cpp_plugin REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
find_package(GTest REQUIRED)
find_package(benchmark REQUIRED)

function(skein_pkg name)
  pkg_check_modules(${name} REQUIRED IMPORTED_TARGET ${ARGN})
  add_library(skein::${name} ALIAS PkgConfig::${name})
endfunction()
skein_pkg(shared_grpc grpc++)
skein_pkg(lmdb lmdb)
skein_pkg(shared_curl libcurl)
skein_pkg(archive libarchive)
skein_pkg(xxhash libxxhash)
skein_pkg(zlib zlib)
skein_pkg(isal libisal)
skein_pkg(zstd libzstd)
skein_pkg(yaml yaml-cpp)
skein_pkg(netlink libnl-3.0 libnl-route-3.0 libnl-genl-3.0)
skein_pkg(nftables libnftables)
skein_pkg(ldns ldns)

# CAF 0.17 ships neither a CMake package nor a pkg-config file.
find_path(CAF_INCLUDE_DIR caf/all.hpp REQUIRED)
find_library(CAF_CORE_LIBRARY caf_core REQUIRED)
add_library(skein_caf INTERFACE)
target_include_directories(skein_caf SYSTEM INTERFACE ${CAF_INCLUDE_DIR})
target_link_libraries(skein_caf INTERFACE ${CAF_CORE_LIBRARY} Threads::Threads)
add_library(skein::caf ALIAS skein_caf)
