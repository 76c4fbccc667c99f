# Main files; one folder per program.
foreach(program IN ITEMS skeind skein bench load whoami)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${program}/CMakeLists.txt)
    add_subdirectory(${program})
  endif()
endforeach()
add_subdirectory(package)
skein_release_only(skein_load skein_simulated_workers package_files)
