# Generated code, warnings off; generated files appear under <build>/events/proto. It is compiled in two batches: the
# messages of the write path and the wire, and all others (skein_hot_targets in tools/build/settings.cmake).
set(hot_protos cause commands events mesh raft record session state types wire)
file(GLOB skein_protos CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
foreach(proto IN LISTS skein_protos)
  string(REGEX REPLACE "\\.proto$" ".pb" stem ${proto})
  add_custom_command(
    OUTPUT ${PROJECT_BINARY_DIR}/${stem}.cc ${PROJECT_BINARY_DIR}/${stem}.h
    COMMAND protobuf::protoc --cpp_out=${PROJECT_BINARY_DIR} -I${PROJECT_SOURCE_DIR} ${proto}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${PROJECT_SOURCE_DIR}/${proto})
  list(APPEND generated ${PROJECT_BINARY_DIR}/${stem}.h)
  get_filename_component(name ${proto} NAME_WE)
  set(batch cool)
  if(name IN_LIST hot_protos)
    set(batch hot)
  endif()
  # Each generated source has two static arrays of these names.
  string(APPEND text_${batch} "#define schemas schemas_of_${name}\n#define file_default_instances defaults_of_${name}\n"
         "#include \"${stem}.cc\"\n#undef schemas\n#undef file_default_instances\n")
endforeach()
file(CONFIGURE OUTPUT hot_batch.cc CONTENT "${text_hot}" @ONLY)
file(CONFIGURE OUTPUT cool_batch.cc CONTENT "${text_cool}" @ONLY)
add_custom_target(skein_proto_sources DEPENDS ${generated})

add_library(skein_proto_hot OBJECT ${CMAKE_CURRENT_BINARY_DIR}/hot_batch.cc)
add_dependencies(skein_proto_hot skein_proto_sources)
target_include_directories(skein_proto_hot SYSTEM PRIVATE ${PROJECT_BINARY_DIR})
target_link_libraries(skein_proto_hot PRIVATE skein::protobuf)

add_library(skein_proto STATIC ${CMAKE_CURRENT_BINARY_DIR}/cool_batch.cc $<TARGET_OBJECTS:skein_proto_hot>)
add_dependencies(skein_proto skein_proto_sources)
target_link_libraries(skein_proto PUBLIC skein::protobuf)
target_include_directories(skein_proto SYSTEM PUBLIC ${PROJECT_BINARY_DIR})

# skein_stubs(NAME PROTO...): library NAME has the stubs of their gRPC services.
function(skein_stubs name)
  set(stubs "")
  foreach(proto IN LISTS ARGN)
    set(stem ${CMAKE_CURRENT_BINARY_DIR}/${proto}.grpc.pb)
    add_custom_command(
      OUTPUT ${stem}.cc ${stem}.h
      COMMAND protobuf::protoc --grpc_out=${PROJECT_BINARY_DIR} --plugin=protoc-gen-grpc=${SKEIN_GRPC_PLUGIN}
              -I${PROJECT_SOURCE_DIR} events/proto/${proto}.proto
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${proto}.proto)
    list(APPEND headers ${stem}.h)
    string(APPEND stubs "#include \"events/proto/${proto}.grpc.pb.cc\"\n")
  endforeach()
  file(CONFIGURE OUTPUT ${name}.cc CONTENT "${stubs}" @ONLY)
  add_library(${name} STATIC ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc ${headers})
  target_compile_options(${name} PRIVATE ${skein_abseil_flags})
  target_link_libraries(${name} PUBLIC skein_proto skein::grpc)
endfunction()
skein_stubs(skein_control_wire control)  # the package skein-dev has it
skein_stubs(skein_peer_stubs heads images volume_peers wire)
