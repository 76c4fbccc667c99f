# The service's stubs, generated, with warnings off; its messages are in skein_proto.
set(stem ${PROJECT_BINARY_DIR}/events/proto/volume_peers.grpc.pb)
add_custom_command(
  OUTPUT ${stem}.cc ${stem}.h
  COMMAND protobuf::protoc --grpc_out=${PROJECT_BINARY_DIR} --plugin=protoc-gen-grpc=${SKEIN_GRPC_PLUGIN}
          -I${PROJECT_SOURCE_DIR} events/proto/volume_peers.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS ${PROJECT_SOURCE_DIR}/events/proto/volume_peers.proto)
add_library(skein_volume_stubs STATIC ${stem}.cc)
target_compile_options(skein_volume_stubs PRIVATE ${skein_abseil_flags})
target_link_libraries(skein_volume_stubs PUBLIC skein_proto skein::grpc)

skein_library(skein_volumes DEPS skein_volume_stubs skein_wire skein_containers skein_system skein_input OpenSSL::Crypto
              skein::isal spdlog::spdlog fmt::fmt nlohmann_json::nlohmann_json)
