# Libraries, and one test program per folder of tests/ with a CMakeLists.txt.

# skein_sources(VARIABLE [FOLDERS ...] [WITHOUT ...]): every .cpp below FOLDERS, or below the current folder. Left out
# are the paths WITHOUT, and folders with their own CMakeLists.txt.
function(skein_sources variable)
  cmake_parse_arguments(arg "" "" "FOLDERS;WITHOUT" ${ARGN})
  set(here ${CMAKE_CURRENT_SOURCE_DIR})
  file(GLOB_RECURSE sources RELATIVE ${here} CONFIGURE_DEPENDS ${here}/*.cpp)
  file(GLOB_RECURSE lists RELATIVE ${here} CONFIGURE_DEPENDS ${here}/*/CMakeLists.txt)
  list(TRANSFORM lists REPLACE "/CMakeLists.txt$" "")
  foreach(other IN LISTS lists arg_WITHOUT)
    list(FILTER sources EXCLUDE REGEX "^${other}(/|$)")
  endforeach()
  if(arg_FOLDERS)
    list(JOIN arg_FOLDERS "|" folders)
    list(FILTER sources INCLUDE REGEX "^(${folders})/")
  endif()
  list(TRANSFORM sources PREPEND ${here}/)
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# skein_write_batch(FILE SOURCES...): FILE includes the sources. CMake's own unity build names them by their full path,
# so that ccache finds nothing that another clone has compiled.
function(skein_write_batch batch)
  set(text "")
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    string(APPEND text "#include \"${path}\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${batch} CONTENT "${text}" @ONLY)
endfunction()

# skein_batches(VARIABLE NAME SOURCES...): what to compile for the sources: as few batches of equal length as
# SKEIN_BATCH_SIZE allows, and the sources of SKEIN_EDITED alone. The headers and templates that a batch's sources share
# are compiled once. Names in their unnamed namespaces must therefore differ within a target.
function(skein_batches variable name)
  list(LENGTH ARGN count)
  math(EXPR batch_count "(${count} + ${SKEIN_BATCH_SIZE} - 1) / ${SKEIN_BATCH_SIZE}")
  math(EXPR length "(${count} + ${batch_count} - 1) / ${batch_count}")
  math(EXPR last "${count} - 1")
  set(compiled "")
  foreach(first RANGE 0 ${last} ${length})
    list(SUBLIST ARGN ${first} ${length} sources)
    foreach(edited IN LISTS SKEIN_EDITED)
      if(${PROJECT_SOURCE_DIR}/${edited} IN_LIST sources)
        list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/${edited})
        list(APPEND compiled ${PROJECT_SOURCE_DIR}/${edited})
      endif()
    endforeach()
    skein_write_batch(${PROJECT_BINARY_DIR}/batches/${name}_${first}.cpp ${sources})
    list(APPEND compiled ${PROJECT_BINARY_DIR}/batches/${name}_${first}.cpp)
  endforeach()
  set(${variable} ${compiled} PARENT_SCOPE)
endfunction()

function(skein_static_library name)
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  skein_sources(sources ${arg_UNPARSED_ARGUMENTS})
  list(FILTER sources EXCLUDE REGEX "_test\\.cpp$")
  skein_batches(sources ${name} ${sources})
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_link_libraries(${name} PUBLIC ${arg_DEPS})
endfunction()

# skein_library(NAME [FOLDERS ...] [WITHOUT ...] [DEPS ...]): library NAME of what skein_sources() finds.
function(skein_library name)
  skein_static_library(${name} ${ARGN})
  target_compile_options(${name} PRIVATE ${skein_warnings})
  if(NOT name IN_LIST skein_hot_targets)
    skein_use_precompiled(${name} skein_headers)
  elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # clang has other names for what the header leaves in fmt's library
    target_compile_options(${name} PRIVATE "SHELL:-include events/base/format.h")
  endif()
endfunction()

# skein_small_sources(TARGET SOURCE...): adds sources that compile more quickly without the precompiled header.
function(skein_small_sources target)
  target_sources(${target} PRIVATE ${ARGN})
  set_source_files_properties(${ARGN} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()

function(skein_test_settings target)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_compile_options(${target} PRIVATE ${skein_warnings} ${skein_test_flags})
  target_link_options(${target} PRIVATE ${skein_quick_link})
  target_compile_definitions(${target} PRIVATE SKEIN_TEST_DATA="tests/data")  # from the root
  target_link_libraries(${target} PRIVATE GTest::gtest GTest::gmock GTest::gtest_main spdlog::spdlog fmt::fmt
                        skein::protobuf nlohmann_json::nlohmann_json)
  skein_use_precompiled(${target} skein_test_headers)
endfunction()

# skein_test_library(NAME [DEPS ...]): the current folder's fakes and fixtures, which several test programs share.
function(skein_test_library name)
  skein_static_library(${name} ${ARGN})
  skein_test_settings(${name})
endfunction()

# skein_test(NAME [BESIDE_LIBRARY] [ROOT] [DEPS ...]): every .cpp of the current folder becomes test program NAME;
# beside a library, only every *_test.cpp. ROOT: it makes containers or namespaces; the others are `tools/check --unit`.
function(skein_test name)
  cmake_parse_arguments(arg "BESIDE_LIBRARY;ROOT" "TIMEOUT" "DEPS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  if(arg_BESIDE_LIBRARY)
    list(FILTER sources INCLUDE REGEX "_test\\.cpp$")
  endif()
  if(NOT sources)
    return()
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  skein_batches(batches ${name} ${sources})
  add_executable(${name} ${batches})
  target_link_libraries(${name} PRIVATE ${arg_DEPS})
  skein_test_settings(${name})
  add_test(NAME ${name} COMMAND ${name} --gtest_brief=1 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  skein_time_limit(${name} ${arg_TIMEOUT})
  if(arg_ROOT)
    skein_add_to_sets(${name})
  else()
    skein_add_to_sets(${name} UNIT)
  endif()
endfunction()

find_program(Python3_EXECUTABLE python3 REQUIRED)

# skein_python_test(NAME SCRIPT [ARGUMENTS ...]): a test written in Python; it finds the build's programs under bin/.
function(skein_python_test name)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${ARGN})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "SKEIN_BUILD_DIR=${PROJECT_BINARY_DIR}")
  skein_time_limit(${name} 120)
  skein_add_to_sets(${name})
endfunction()
