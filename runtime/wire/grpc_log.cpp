#include "runtime/wire/grpc_log.h"

#include <fmt/format.h>
#include <grpc/support/log.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

namespace skein {
namespace {

// A place in gRPC's source, found by the hash of its file and line. All threads of gRPC write.
struct GrpcLogLocation {
  std::atomic<std::chrono::steady_clock::rep> silent_until{0};
  std::atomic<std::size_t> cases{0};
};

// gRPC's threads outlive the static objects, among them spdlog's. So this uses none that has a destructor.
void write_grpc_message(gpr_log_func_args* message) {
  static std::array<GrpcLogLocation, 1024> places;
  const std::size_t hash = std::hash<std::string_view>{}(message->file) + static_cast<std::size_t>(message->line);
  GrpcLogLocation& place = places.at(hash % places.size());
  ++place.cases;
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  auto until = place.silent_until.load();
  if (now.count() < until ||
      !place.silent_until.compare_exchange_strong(until, (now + std::chrono::minutes{1}).count()))
    return;
  const std::string line =
      fmt::format("grpc: {} cases_since_last_message={}\n", message->message, place.cases.exchange(0));
  static_cast<void>(std::fputs(line.c_str(), stderr));
}

}  // namespace

void limit_grpc_log() {
  if (std::getenv("GRPC_VERBOSITY") == nullptr) gpr_set_log_function(write_grpc_message);
}

}  // namespace skein
