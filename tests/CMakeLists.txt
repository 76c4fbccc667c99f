# Mirrors the source folders: each folder here with a CMakeLists.txt is one test program.
file(GLOB_RECURSE skein_test_lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list IN LISTS skein_test_lists)
  get_filename_component(dir ${list} DIRECTORY)
  add_subdirectory(${dir})
endforeach()
