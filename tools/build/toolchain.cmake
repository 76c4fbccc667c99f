# Which compiler is needed, and where the programs find its runtime libraries.

# Debian's GCC passes these options by default; conda-forge's does not. The package of debug symbols needs the build ID.
add_link_options(LINKER:--build-id,--as-needed,--hash-style=gnu)

# A libstdc++ that was configured for an old C library, as conda-forge's is, turns the deadline of every timed wait into
# a time of the wall clock. A step of that clock then changes the wait, and a deadline of max() overflows and spins.
# The waits are in headers, so these definitions also reach those of CAF and Asio.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1 _GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK=1
                        _GLIBCXX_USE_PTHREAD_RWLOCK_CLOCKLOCK=1)

# The rest is for programs that are shipped. Cross builds (arm64.cmake) and clang (tools/fuzz) make only tests.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CROSSCOMPILING)
  return()
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Skein needs GCC 16 or later, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Delete ${PROJECT_BINARY_DIR}, and see 'Packages' in docs/user/install.md.")
endif()

# The libstdc++ of Debian 12 and 13 is too old for programs of GCC 16. They load a copy of the compiler's from
# ../lib/skein, in the build tree and when installed. Debian's libraries in the same process use that copy, too.
# With static linking, they would load a second libstdc++.
set(skein_runtime_dir ${PROJECT_BINARY_DIR}/lib/skein)
file(MAKE_DIRECTORY ${skein_runtime_dir})
foreach(name IN ITEMS libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name} OUTPUT_VARIABLE library
                  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${PROJECT_BINARY_DIR}/${name} ${library}
                  COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${PROJECT_BINARY_DIR}/${name} ${skein_runtime_dir}/${name})  # running programs keep the file they have
endforeach()
set(CMAKE_BUILD_RPATH ${skein_runtime_dir})
set(CMAKE_INSTALL_RPATH $ORIGIN/../lib/skein)
