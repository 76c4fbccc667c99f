# Compiler settings shared by every target, and the outside libraries as imported targets.

find_program(SKEIN_CCACHE ccache)
if(SKEIN_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${SKEIN_CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${SKEIN_CCACHE})
endif()

# -Og compiles faster than -O1, and also than -O0, which emits every inline function. GCC then warns of variables that
# are initialized.
set(skein_quick_flags -Og)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND skein_quick_flags -Wno-maybe-uninitialized)
endif()

# Test programs link in a fifth of the time with mold. The programs that are shipped use the default linker.
find_program(SKEIN_MOLD mold)
if(SKEIN_MOLD AND CMAKE_CROSSCOMPILING)
  set(skein_quick_link -B/usr/libexec/mold)  # a cross compiler looks for mold under another name
elseif(SKEIN_MOLD)
  set(skein_quick_link -fuse-ld=mold)
endif()

# These run for each record, task or request, and get -O2. All other code spends its time in system calls and libraries.
# It gets -O1 without the passes that take longest, which compiles in two thirds of the time. It must not get -Og: the
# linker keeps one copy of each template, and the hot code may call that one.
# Only the hot ones have line numbers for a debugger, which cost 5 % of the time.
set(skein_hot_targets skein_base skein_event_loop skein_proto_hot skein_events skein_raft skein_plan skein_query)
set(skein_cool_flags -O1)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND skein_cool_flags -fno-inline-functions-called-once --param=max-inline-insns-single=20 -fno-tree-pta
       -fno-ipa-modref -fno-thread-jumps -Wno-maybe-uninitialized)
  # In KiB. GCC would collect its garbage several times for each batch before it reaches this size.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()

if(SKEIN_KIND STREQUAL "release")
  set(skein_kind_flags "$<IF:$<IN_LIST:$<TARGET_PROPERTY:NAME>,${skein_hot_targets}>,-O2;-g1,${skein_cool_flags}>")
  set(skein_test_flags ${skein_quick_flags})  # most of a test runs once
elseif(SKEIN_KIND STREQUAL "debug")
  set(skein_kind_flags -O0 -g)
elseif(SKEIN_KIND STREQUAL "asan")
  set(skein_kind_flags ${skein_quick_flags} -g1 -fsanitize=address,undefined -fno-omit-frame-pointer)
  # CAF 0.17 binds a null reference on purpose. The other four check every use of a pointer, which takes 60 % more time
  # to compile; AddressSanitizer finds most of what they find, and tools/fuzz has all but vptr.
  list(APPEND skein_kind_flags -fno-sanitize=null,alignment,object-size,pointer-overflow,vptr)
  # As a shared library beside AddressSanitizer's, UBSan's runtime ignores log_path.
  add_link_options(-fsanitize=address,undefined -static-libasan -static-libubsan ${skein_quick_link})
elseif(SKEIN_KIND STREQUAL "tsan")
  # GCC warns that the sanitizer ignores fences, which Asio and copy_on_write use.
  set(skein_kind_flags ${skein_quick_flags} -g1 -fsanitize=thread -fno-omit-frame-pointer -Wno-tsan)
  add_link_options(-fsanitize=thread ${skein_quick_link})
elseif(SKEIN_KIND STREQUAL "arm64")  # cross-compiled with arm64.cmake, to be run under qemu
  set(skein_kind_flags ${skein_quick_flags} -g0)
  add_link_options(${skein_quick_link} ${skein_sysroot_link})
else()
  message(FATAL_ERROR "SKEIN_KIND is '${SKEIN_KIND}'; use release, debug, asan, tsan or arm64")
endif()
add_compile_options("${skein_kind_flags}")
# All libraries are static. With -fPIC alone, GCC would inline no function that a shared library could replace.
add_compile_options(-fno-semantic-interposition)
add_compile_definitions(SKEIN_VERSION="${PROJECT_VERSION}")

# See skein_batches() in libraries.cmake. Small batches make a whole build slower, and a build after an edit quicker.
set(SKEIN_BATCH_SIZE 80 CACHE STRING "the most sources that are compiled at once; 1 compiles each alone")
set(SKEIN_EDITED "" CACHE STRING "sources that are compiled alone, as paths from the root; tools/build/build sets it")

# The compiler takes 2 to 3.5 GiB for a batch, so a machine with many cores and little memory runs fewer at a time.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "(${memory_mib} + 1024) / 3072")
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
  # It warns of every reference from a function that was given a temporary, such as the key of a look-up.
  list(APPEND skein_warnings -Wno-dangling-reference)
  set(skein_abseil_flags -Wno-cpp)  # Debian's Abseil includes <ciso646>, which has a #warning
  list(APPEND skein_warnings ${skein_abseil_flags})
endif()

# The same results as on x86-64, where most tests run: on arm64, char would be unsigned, and a * b + c would be rounded
# once instead of twice. GCC would also note each argument that it passed differently before version 10.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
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
skein_pkg(lmdb lmdb)
skein_pkg(shared_curl libcurl)
skein_pkg(archive libarchive)
skein_pkg(xxhash libxxhash)
skein_pkg(zlib zlib)
skein_pkg(isal libisal)
skein_pkg(zstd libzstd)
skein_pkg(yaml yaml-cpp)
skein_pkg(netlink libnl-3.0 libnl-route-3.0 libnl-genl-3.0)
skein_pkg(nftables libnftables libnftnl)
skein_pkg(seccomp libseccomp)
skein_pkg(ldns ldns)

# CAF 0.17 ships neither a CMake package nor a pkg-config file.
find_path(CAF_INCLUDE_DIR caf/all.hpp REQUIRED)
find_library(CAF_CORE_LIBRARY caf_core REQUIRED)
add_library(skein_caf INTERFACE)
target_include_directories(skein_caf SYSTEM INTERFACE ${CAF_INCLUDE_DIR})
target_link_libraries(skein_caf INTERFACE ${CAF_CORE_LIBRARY} Threads::Threads)
add_library(skein::caf ALIAS skein_caf)
