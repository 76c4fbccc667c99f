# skein::grpc, skein::protobuf and skein::curl are shared libraries. A program with the property SKEIN_QUICK_START gets
# the archives of gRPC and protobuf instead, and loads libcurl only when it needs it (tools/skein/lazy_curl). Loading 80
# libraries more would take longer than most commands of `skein`.

# pkg-config needs a second for gRPC, and pkg_check_modules() would ask it 16 times.
function(skein_grpc_libraries variable)
  if(NOT ${variable})
    execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --libs-only-l ${ARGN} grpc++ OUTPUT_VARIABLE said
                    COMMAND_ERROR_IS_FATAL ANY)
    string(REGEX MATCHALL "[^ \n]+" names "${said}")
    list(TRANSFORM names REPLACE "^-l" "")
    set(${variable} ${names} CACHE INTERNAL "")
  endif()
endfunction()
skein_grpc_libraries(SKEIN_GRPC_SHARED)
skein_grpc_libraries(SKEIN_GRPC_STATIC --static)

set(archives "")
foreach(name IN LISTS SKEIN_GRPC_STATIC ITEMS protobuf)
  if(name MATCHES "^(absl_.*|address_sorting|cares|gpr|grpc.*|protobuf|re2|upb)$")
    find_library(SKEIN_ARCHIVE_${name} lib${name}.a REQUIRED)
    list(APPEND archives ${SKEIN_ARCHIVE_${name}})
  endif()
endforeach()
list(REMOVE_DUPLICATES archives)
list(JOIN archives "," archives)
add_library(skein_grpc_archives INTERFACE)
target_link_libraries(skein_grpc_archives INTERFACE "$<LINK_GROUP:RESCAN,${archives}>" OpenSSL::SSL skein::zlib)

function(skein_two_ways name quick shared)
  add_library(skein_${name}_library INTERFACE)
  add_library(skein::${name} ALIAS skein_${name}_library)
  set(is_quick $<BOOL:$<TARGET_PROPERTY:SKEIN_QUICK_START>>)
  if(SKEIN_KIND STREQUAL "tsan")  # tsan.supp and tests/sanitizers need the shared libraries
    set(is_quick 0)
  endif()
  target_link_libraries(skein_${name}_library INTERFACE $<IF:${is_quick},${quick},${shared}>)
endfunction()
add_library(skein_shared_grpc INTERFACE)
target_link_libraries(skein_shared_grpc INTERFACE ${SKEIN_GRPC_SHARED})
skein_two_ways(grpc skein_grpc_archives skein_shared_grpc)
skein_two_ways(protobuf skein_grpc_archives protobuf::libprotobuf)
add_library(skein_shared_abseil INTERFACE)  # what its B-trees and hash tables call
target_link_libraries(skein_shared_abseil INTERFACE absl_raw_hash_set absl_raw_logging_internal absl_throw_delegate)
skein_two_ways(abseil skein_grpc_archives skein_shared_abseil)
skein_two_ways(curl skein_lazy_curl skein::shared_curl)
