# Only for measuring: build it by name. Speaks to a manager's control socket, or to etcd for comparison.
set(stem ${PROJECT_BINARY_DIR}/tools/load/etcd)
add_custom_command(
  OUTPUT ${stem}.pb.cc ${stem}.pb.h ${stem}.grpc.pb.cc ${stem}.grpc.pb.h
  COMMAND protobuf::protoc --cpp_out=${PROJECT_BINARY_DIR} --grpc_out=${PROJECT_BINARY_DIR}
          --plugin=protoc-gen-grpc=${SKEIN_GRPC_PLUGIN} -I${PROJECT_SOURCE_DIR} tools/load/etcd.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/etcd.proto)
add_library(skein_etcd_stubs STATIC EXCLUDE_FROM_ALL ${stem}.pb.cc ${stem}.grpc.pb.cc)
target_compile_options(skein_etcd_stubs PRIVATE ${skein_abseil_flags})
target_include_directories(skein_etcd_stubs SYSTEM PUBLIC ${PROJECT_BINARY_DIR})
target_link_libraries(skein_etcd_stubs PUBLIC skein::protobuf skein::grpc)

add_executable(skein_load EXCLUDE_FROM_ALL main.cpp load_targets.cpp)
target_include_directories(skein_load PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
target_compile_options(skein_load PRIVATE ${skein_warnings})
target_link_libraries(skein_load PRIVATE skein_control_wire skein_wire skein_base skein_etcd_stubs fmt::fmt)

add_executable(skein_simulated_workers EXCLUDE_FROM_ALL simulated_workers.cpp)
target_include_directories(skein_simulated_workers PRIVATE ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
target_compile_options(skein_simulated_workers PRIVATE ${skein_warnings})
target_link_libraries(skein_simulated_workers PRIVATE skein_node jemalloc)  # leaves more CPU time to the managers
