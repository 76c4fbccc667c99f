# Precompiled headers: one for the libraries that are not hot, and one for tests. They save 7 to 10 s of each batch.
#
# Such a header differs from build to build, so ccache must not hash it. It hashes the file NAME.gch.sum in its place
# (tools/build/build), and the headers within, which -fpch-deps lists as dependencies of each source.

# skein_precompile(NAME [HEADERS ...] [OPTIONS ...] [DEPS ...]): precompiled.h and HEADERS, for targets with OPTIONS.
function(skein_precompile name)
  cmake_parse_arguments(arg "" "" "HEADERS;OPTIONS;DEPS" ${ARGN})
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR SKEIN_BATCH_SIZE EQUAL 1)  # 1 is for finding missing includes
    return()
  endif()
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_precompile_headers(${name} PRIVATE <tools/build/precompiled.h> ${arg_HEADERS})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${name} PRIVATE ${skein_warnings} ${arg_OPTIONS})
  target_link_libraries(${name} PRIVATE skein_proto spdlog::spdlog nlohmann_json::nlohmann_json ${arg_DEPS})
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "" EXCLUDE_FROM_ALL ON)  # 300 MB are not for the cache
  file(CONFIGURE OUTPUT CMakeFiles/${name}.dir/cmake_pch.hxx.gch.sum CONTENT "${name}\n")
endfunction()

# skein_use_precompiled(TARGET NAME)
function(skein_use_precompiled target name)
  if(TARGET ${name})
    target_precompile_headers(${target} REUSE_FROM ${name})
    target_compile_options(${target} PRIVATE -fpch-deps -fPIC)  # as the header was compiled
    target_link_libraries(${target} PRIVATE skein_proto spdlog::spdlog nlohmann_json::nlohmann_json)
  endif()
endfunction()
