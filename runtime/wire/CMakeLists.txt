# The services' stubs, generated, with warnings off; their messages are in skein_proto.
foreach(name wire images heads)
  set(stem ${PROJECT_BINARY_DIR}/events/proto/${name}.grpc.pb)
  add_custom_command(
    OUTPUT ${stem}.cc ${stem}.h
    COMMAND protobuf::protoc --grpc_out=${PROJECT_BINARY_DIR} --plugin=protoc-gen-grpc=${SKEIN_GRPC_PLUGIN}
            -I${PROJECT_SOURCE_DIR} events/proto/${name}.proto
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${PROJECT_SOURCE_DIR}/events/proto/${name}.proto)
  list(APPEND stubs ${stem}.cc)
endforeach()
add_library(skein_wire_stubs STATIC ${stubs})
target_compile_options(skein_wire_stubs PRIVATE ${skein_abseil_flags})
target_link_libraries(skein_wire_stubs PUBLIC skein_proto skein::grpc)

skein_library(skein_wire DEPS skein_wire_stubs skein_grpc skein_identity skein_input skein_raft skein_views skein_store
              spdlog::spdlog fmt::fmt)
