#include "runtime/build/step_container.h"

#include <signal.h>

namespace skein::build {

Result<std::unique_ptr<StepContainer>> StepContainer::make(const BuildPorts& ports, StandaloneSpec spec) {
  spec.common.set_id(ports.random_id());
  spec.name = "build_" + spec.common.id().substr(0, 12);
  spec.common.mutable_spec()->mutable_log_driver()->set_name("json-file");  // the build reads the output from its files
  ports.claims.use({NodeResource::Kind::container, spec.common.id()}, spec.common.id());  // so that no prune takes it
  const auto id = ports.standalone.create(spec);
  auto record = id ? ports.containers.find(*id) : id.refusal();
  if (!record) {
    ports.claims.release(spec.common.id());
    return record.refusal();
  }
  return std::unique_ptr<StepContainer>{new StepContainer{ports, *std::move(record)}};
}

StepContainer::~StepContainer() {
  if (!kept_)
    (void)ports_.standalone.run(record_, {.kind = ContainerCommand::Kind::remove, .force = true, .with_volumes = true});
  ports_.claims.release(record_.task_id);
}

// A container that is kept may be started again, and then change its files.
Result<StepLayer> StepContainer::layer() const {
  auto archive = ports_.live.layer(record_.id);
  if (!archive) return archive.refusal();
  return StepLayer{*std::move(archive), kept_ ? "" : ports_.live.layer_files(record_.id)};
}

Result<int> StepContainer::run(const std::function<void(const LogLine&)>& output,
                               const std::function<bool()>& gone) const {
  if (auto started = ports_.standalone.run(record_, {ContainerCommand::Kind::start}); !started)
    return started.refusal();
  LogQuery all;
  all.follow = true;
  const auto told = ports_.containers.logs(
      record_.id, all,
      [&](const LogLine& line) {
        output(line);
        return true;
      },
      gone);
  if (gone()) {
    (void)ports_.live.signal(record_.id, SIGKILL);
    return Refusal{Errc::unavailable, "build cancelled"};
  }
  if (!told) return told.refusal();
  const Result<ContainerOutcome> ended = ports_.standalone.run(record_, {ContainerCommand::Kind::wait_stopped});
  if (!ended) return ended.refusal();
  return ended->exit_code;
}

}  // namespace skein::build
