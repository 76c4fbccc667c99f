#include "runtime/control/control_calls.h"

#include <fcntl.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/server_posix.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "events/base/unique_fd.h"
#include "runtime/control/submit_call.h"
#include "runtime/control/submit_stream.h"

namespace skein {
namespace {

constexpr int kControlMessageBytesMax = 8 * 1024 * 1024;
constexpr int kControlCallsMax = 256;
constexpr std::chrono::seconds kControlCallsGrace{2};

// gRPC aborts the process if it cannot open the few descriptors that it needs to start.
bool has_descriptors_for_grpc(int any_fd) {
  std::array<UniqueFd, 32> spare;
  for (UniqueFd& each : spare) each.reset(::fcntl(any_fd, F_DUPFD_CLOEXEC, 0));
  return std::ranges::all_of(spare, [](const UniqueFd& each) { return static_cast<bool>(each); });
}

}  // namespace

bool ControlCalls::start() {
  grpc::ResourceQuota quota{"skein-control"};
  quota.SetMaxThreads(kControlCallsMax);
  grpc::ServerBuilder builder;
  auto queue = builder.AddCompletionQueue(false);
  builder.SetResourceQuota(quota);
  builder.SetMaxReceiveMessageSize(kControlMessageBytesMax);
  builder.SetMaxSendMessageSize(-1);  // bounded where messages are made; one record may be larger
  builder.RegisterService(&service_);
  server_ = builder.BuildAndStart();
  commands_ = std::make_shared<CallQueue>(std::move(queue));
  if (!server_) return false;
  SubmitCall::serve(service_, commands_);
  SubmitStream::serve(service_, commands_);
  return true;
}

void ControlCalls::admit(int fd, const Principal& principal) {
  UniqueFd client{fd};
  const bool can_serve = server_ || has_descriptors_for_grpc(fd);
  if (can_serve && !server_ && !start()) return spdlog::error("control: cannot start gRPC, connection not accepted");
  const std::optional<int> kept = can_serve ? principals_.admit(client.release(), principal) : std::nullopt;
  if (!kept)
    return spdlog::error("control: out of file descriptors, connection not accepted; raise the limit of open files");
  ::fcntl(*kept, F_SETFL, ::fcntl(*kept, F_GETFL) | O_NONBLOCK);  // what gRPC expects
  grpc::AddInsecureChannelFromFd(server_.get(), *kept);
}

void ControlCalls::stop() {
  if (!server_) return;
  server_->Shutdown(std::chrono::system_clock::now() + kControlCallsGrace);
  server_->Wait();
  commands_->stop();
}

}  // namespace skein
