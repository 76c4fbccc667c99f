# One library per folder with a CMakeLists.txt, one test program per folder of tests/ with one.

# skein_sources(VARIABLE): every .cpp of the current folder and of those below it that have no CMakeLists.txt.
function(skein_sources variable)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  file(GLOB_RECURSE lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
  foreach(list IN LISTS lists)
    get_filename_component(other ${list} DIRECTORY)
    list(FILTER sources EXCLUDE REGEX "^${other}/")
  endforeach()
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

# For every target. The header leaves fmt's formatting code in its library; clang has other names for what is in there.
set(skein_options ${skein_warnings})
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND skein_options "SHELL:-include events/base/format.h")
endif()

# skein_library(NAME [DEPS ...]): the current folder's sources that are no tests become library NAME.
function(skein_library name)
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  skein_sources(sources)
  list(FILTER sources EXCLUDE REGEX "_test\\.cpp$")
  if(NOT sources)
    add_library(${name} INTERFACE)
    target_include_directories(${name} INTERFACE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    target_link_libraries(${name} INTERFACE ${arg_DEPS})
    return()
  endif()
  skein_batches(sources ${name} ${sources})
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_compile_options(${name} PRIVATE ${skein_options})
  target_link_libraries(${name} PUBLIC ${arg_DEPS})
endfunction()

function(skein_test_settings target)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  target_compile_options(${target} PRIVATE ${skein_options} ${skein_test_flags})
  target_link_options(${target} PRIVATE ${skein_quick_link})
  target_compile_definitions(${target} PRIVATE SKEIN_TEST_DATA="tests/data")  # from the root
  target_link_libraries(${target} PRIVATE GTest::gtest GTest::gmock GTest::gtest_main spdlog::spdlog fmt::fmt
                        skein::protobuf nlohmann_json::nlohmann_json)
endfunction()

# skein_test_library(NAME [DEPS ...]): like skein_library, for fakes and fixtures that several test programs share.
function(skein_test_library name)
  skein_library(${name} ${ARGN})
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

find_package(Python3 REQUIRED COMPONENTS Interpreter)  # once: each time it runs the interpreter

# skein_python_test(NAME SCRIPT [ARGUMENTS ...]): a test written in Python; it finds the build's programs under bin/.
function(skein_python_test name)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B ${ARGN})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "SKEIN_BUILD_DIR=${PROJECT_BINARY_DIR}")
  skein_time_limit(${name} 120)
  skein_add_to_sets(${name})
endfunction()
