# The service's stubs, generated, with warnings off; its messages are in skein_proto.
set(stem ${PROJECT_BINARY_DIR}/events/proto/control.grpc.pb)
add_custom_command(
  OUTPUT ${stem}.cc ${stem}.h
  COMMAND protobuf::protoc --grpc_out=${PROJECT_BINARY_DIR} --plugin=protoc-gen-grpc=${SKEIN_GRPC_PLUGIN}
          -I${PROJECT_SOURCE_DIR} events/proto/control.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS ${PROJECT_SOURCE_DIR}/events/proto/control.proto)
add_library(skein_control_wire STATIC ${stem}.cc)
target_compile_options(skein_control_wire PRIVATE ${skein_abseil_flags})
target_link_libraries(skein_control_wire PUBLIC skein_proto skein::grpc)

skein_library(skein_control DEPS skein_control_wire skein_grpc skein_history skein_http)
