#include "runtime/api/streams/service_logs.h"

#include <map>
#include <utility>

#include "runtime/api/json/service_json.h"
#include "runtime/api/streams/named_tasks.h"
#include "runtime/containers/logs/log_message.h"

namespace skein {
namespace {

constexpr const char* kNoticeTask = "missing-logs";  // Docker's client shows only lines that name a task

// Turns lines into whole frames of one stream.
class FrameWriter final : public LogClient {
 public:
  FrameWriter(Gateway& gateway, const ApiContext& context, const LogQuestion& question, bool tty, OutStream& out)
      : gateway_{gateway},
        containers_{context.containers},
        clock_{context.clock},
        question_{question},
        tty_{tty},
        out_{out} {}

  bool take(const std::string& task_id, const LogLine& line) override {
    const LineDress dress{question_.timestamps, tty_, question_.details ? details_of(task_id) : std::string{}};
    return write(log_frame(line, dress));
  }
  void trouble(const std::string& why) override { troubles_ += (troubles_.empty() ? "" : ", ") + why; }
  void source(const std::string& task_id, const TaskSource& source) override {
    if (!question_.details) return;
    named_tasks().remember(task_id, source);
    sources_[task_id] = source;
  }
  void missing(const MissingOutput& part) override {
    if (!question_.query.err) return;
    source(kNoticeTask, {part.service_id, 0, part.node_id});
    details_.erase(kNoticeTask);
    take(kNoticeTask, {true, clock_.now(), "skein: " + part.text + (tty_ ? "\r\n" : "\n")});
  }
  bool gone() override { return gone_ = gone_ || out_.gone(); }

  void report_troubles() {
    if (std::exchange(gone_, false)) trouble("the daemon is stopping");  // or else nobody reads this
    if (troubles_.empty()) return;
    if (tty_) return (void)write("skein: incomplete log stream: " + troubles_ + "\r\n");  // it has no frames
    write(error_frame(
        "rpc error: code = Unknown desc = warning: incomplete log stream. some logs could not be retrieved for the "
        "following reasons: " +
        troubles_));
  }

 private:
  bool write(std::string_view frame) {
    gone_ = gone_ || !out_.write(frame);
    return !gone_;
  }
  // Whose line it is, and what the log driver's options name of the container.
  const std::string& details_of(const std::string& task_id) {
    const auto [known, fresh] = details_.try_emplace(task_id);
    if (!fresh) return known->second;
    const JoinedTask task = read(gateway_, [&](const View& view) {
      TaskPtr found = view.task(task_id);
      return found ? join_task(view, std::move(found)) : JoinedTask{};
    });
    const TaskSource& named = sources_[task_id];
    auto details = log_details(container_of(task_id, task));
    details.insert(details.end(),
                   {{"com.docker.swarm.node.id", task.task ? task.task->node_id() : named.node_id},
                    {"com.docker.swarm.service.id", task.task ? task.task->service_id() : named.service_id},
                    {"com.docker.swarm.task.id", task_id}});
    known->second = details_text(std::move(details));
    return known->second;
  }
  // Of another node's container the spec says as much.
  ContainerRecord container_of(const std::string& task_id, const JoinedTask& task) const {
    if (auto here = containers_.of_task(task_id)) return *std::move(here);
    ContainerRecord container;
    if (!task.spec) return container;
    const ContainerSpec& spec = task.spec->spec().task().container();
    auto assigned = std::make_shared<AssignedTask>();
    *assigned->mutable_spec() = task.spec->spec().task();
    assigned->set_service_id(task.task->service_id());
    assigned->set_service_name(task.spec->spec().name());
    assigned->set_node_id(task.task->node_id());
    container.task = std::move(assigned);
    container.task_id = task_id;
    container.name = task_name(*task.task, task.spec->spec().name());
    container.image = spec.image();
    container.env = {spec.env().begin(), spec.env().end()};
    return container;
  }

  Gateway& gateway_;
  const ContainerDirectory& containers_;
  const Clock& clock_;
  const LogQuestion& question_;
  const bool tty_;
  OutStream& out_;
  bool gone_ = false;
  std::string troubles_;
  std::map<std::string, std::string> details_;  // by task
  std::map<std::string, TaskSource> sources_;   // likewise
};

}  // namespace

Result<void> stream_logs(const ApiContext& context, const LogScope& scope, bool tty, const LogQuestion& question,
                         OutStream& out) {
  const auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  if (!out.open()) return {};
  FrameWriter writer{**gateway, context, question, tty, out};
  read_swarm_logs(**gateway, context.containers, scope, question.query, writer);
  writer.report_troubles();
  return {};
}

}  // namespace skein
