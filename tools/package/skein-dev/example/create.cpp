// Creates a service exactly once, and waits until a task of it runs. Arguments: the command's id, a name, an image.
#include <events/proto/control.grpc.pb.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>
#include <thread>

namespace {

using Daemon = skein::control::Control::Stub;
constexpr std::uint32_t kUnavailable = 7, kOutcomeUnknown = 11;

void limit(grpc::ClientContext& context) {
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::minutes{1});
}

skein::Outcome submit(Daemon& daemon, const skein::control::SubmitRequest& request) {
  skein::Outcome outcome;
  for (int attempt = 0; attempt < 30; ++attempt) {
    grpc::ClientContext context;
    limit(context);
    if (const grpc::Status status = daemon.Submit(&context, request, &outcome); !status.ok()) {
      outcome.set_code(kOutcomeUnknown);
      outcome.set_text(status.error_message());
    }
    if (outcome.code() != kUnavailable && outcome.code() != kOutcomeUnknown) break;
    std::this_thread::sleep_for(std::chrono::seconds{1});
  }
  return outcome;
}

bool wait_until_running(Daemon& daemon, const skein::Outcome& outcome) {
  skein::control::SubscribeRequest request;
  request.set_from(outcome.index());
  request.set_follow(true);
  request.add_filter("service=" + outcome.object_id());
  grpc::ClientContext context;
  limit(context);
  const auto stream = daemon.Subscribe(&context, request);
  bool runs = false;
  for (skein::control::RecordBatch batch; !runs && stream->Read(&batch);)
    for (const skein::Record& record : batch.records())
      for (const skein::Event& event : record.events())
        runs = runs || event.task_observed().status().state() == skein::TASK_RUNNING;
  context.TryCancel();
  return runs;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: create COMMAND-ID NAME IMAGE\n";
    return 2;
  }
  const char* host = std::getenv("SKEIN_HOST");
  const auto daemon = skein::control::Control::NewStub(grpc::CreateChannel(
      host != nullptr ? host : "unix:///run/skein/control.sock", grpc::InsecureChannelCredentials()));
  skein::control::SubmitRequest request;
  request.mutable_command()->set_id(argv[1]);
  skein::ServiceSpec& spec = *request.mutable_command()->mutable_create_service()->mutable_spec();
  spec.set_name(argv[2]);
  spec.mutable_task()->mutable_container()->set_image(argv[3]);
  spec.mutable_replicated()->set_replicas(1);
  const skein::Outcome outcome = submit(*daemon, request);
  if (outcome.code() != 0 || !wait_until_running(*daemon, outcome)) {
    std::cerr << (outcome.code() != 0 ? outcome.text() : "no task runs after a minute") << '\n';
    return 1;
  }
  std::cout << spec.name() << " runs; record " << outcome.index() << " created it\n";
  return 0;
}
