#include "runtime/wire/grpc_log.h"

#include <fmt/format.h>
#include <grpc/support/log.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace skein {
namespace {

struct GrpcLogPlaces {
  struct Place {
    std::chrono::steady_clock::time_point silent_until = std::chrono::steady_clock::time_point::min();
    std::size_t cases = 0;
  };
  std::mutex mutex;  // all threads of gRPC write
  std::map<std::pair<std::string, int>, Place> by_file_and_line;
};

// gRPC's threads outlive the static objects, among them spdlog's. So this uses neither.
void write_grpc_message(gpr_log_func_args* message) {
  static auto* const places = new GrpcLogPlaces;
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{places->mutex};
  GrpcLogPlaces::Place& place = places->by_file_and_line[{message->file, message->line}];
  ++place.cases;
  if (now < place.silent_until) return;
  place.silent_until = now + std::chrono::minutes{1};
  const std::string line =
      fmt::format("grpc: {} cases_since_last_message={}\n", message->message, std::exchange(place.cases, 0));
  static_cast<void>(std::fputs(line.c_str(), stderr));
}

}  // namespace

void limit_grpc_log() {
  if (std::getenv("GRPC_VERBOSITY") == nullptr) gpr_set_log_function(write_grpc_message);
}

}  // namespace skein
