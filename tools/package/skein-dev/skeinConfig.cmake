# find_package(skein) gives
#   skein::messages  the protobuf messages: #include <events/proto/record.pb.h>
#   skein::control   the gRPC client of the daemon's control socket: #include <events/proto/control.grpc.pb.h>
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Protobuf)
find_dependency(PkgConfig)
pkg_check_modules(skein_grpc REQUIRED IMPORTED_TARGET grpc++)
# Abseil's pkg-config files list libatomic, which a node may lack. GCC 16 adds it if a program needs it.
get_target_property(skein_grpc_libraries PkgConfig::skein_grpc INTERFACE_LINK_LIBRARIES)
list(FILTER skein_grpc_libraries EXCLUDE REGEX "(^|/lib)atomic([.]|$)")
set_property(TARGET PkgConfig::skein_grpc PROPERTY INTERFACE_LINK_LIBRARIES ${skein_grpc_libraries})

get_filename_component(skein_lib_dir "${CMAKE_CURRENT_LIST_DIR}/../.." ABSOLUTE)
find_path(skein_include_dir events/proto/record.pb.h REQUIRED
          HINTS ${skein_lib_dir}/../include/skein ${skein_lib_dir}/../../include/skein)

function(skein_import name library)
  if(TARGET skein::${name})
    return()
  endif()
  add_library(skein::${name} STATIC IMPORTED)
  set_target_properties(skein::${name} PROPERTIES
    IMPORTED_LOCATION ${skein_lib_dir}/lib${library}.a
    INTERFACE_INCLUDE_DIRECTORIES ${skein_include_dir}
    INTERFACE_LINK_LIBRARIES "${ARGN}")
endfunction()
skein_import(messages skein_proto protobuf::libprotobuf)
skein_import(control skein_control_wire skein::messages PkgConfig::skein_grpc)
