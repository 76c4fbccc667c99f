#include "runtime/control/task_logs.h"

#include "runtime/api/streams/swarm_logs.h"

namespace skein {
namespace {

constexpr int kLinesMax = 256;  // a batch
constexpr std::size_t kLineBatchBytes = 64 * 1024;

Result<LogScope> scope_in(const View& view, const control::LogsRequest& request, const ServiceLineage& services) {
  if (!services.newest.empty()) return LogScope{services.newest.front()->id(), "", {}, services.ids()};
  const auto task = view.find_task(request.task());
  if (!task) return task.refusal();
  return LogScope{"", (*task)->id()};
}

LogQuery query_of(const control::LogsRequest& request) {
  LogQuery query;
  query.follow = request.follow();
  if (request.has_tail()) query.tail = request.tail();
  query.since = WallTime{request.since_ns()};
  query.until = WallTime{request.until_ns()};
  return query;
}

// Gathers lines; a batch is sent when it is full, or by flush().
class LineBatcher final : public LogClient {
 public:
  LineBatcher(Gateway& gateway, const ServiceLineage& services, const LogSink& sink)
      : gateway_{gateway}, services_{services}, sink_{sink} {}

  bool take(const std::string& task_id, const LogLine& line) override {
    control::LogLine& out = *batch_.add_lines();
    out.set_task_id(task_id);
    out.set_error_stream(line.error_stream);
    out.set_at_ns(line.at.ns);
    out.set_text(line.text);
    if (auto first = std::exchange(source_, std::nullopt)) *out.mutable_source() = *std::move(first);
    bytes_ += line.text.size();
    if (batch_.lines_size() >= kLinesMax || bytes_ >= kLineBatchBytes) send();
    return !left_;
  }
  void trouble(const std::string& why) override { *batch_.add_warnings() = why; }
  void source(const std::string& /*task_id*/, const TaskSource& of) override {
    control::LogSource& named = source_.emplace();
    named.set_service_id(of.service_id);
    named.set_slot(of.slot);
    named.set_node_id(of.node_id);
    if (const auto known = services_.names.find(of.service_id); known != services_.names.end())
      return named.set_service_name(known->second);
    gateway_.read([&](const View& view) {
      if (const ServicePtr service = view.service(of.service_id)) named.set_service_name(service->spec().name());
    });
  }
  void missing(const MissingOutput& part) override {
    batch_.add_notices(static_cast<std::uint32_t>(batch_.warnings_size()));
    batch_.add_warnings("note: " + part.text);
  }
  bool gone() override { return left_ = left_ || sink_.gone(); }
  void flush() override {
    if (!batch_.lines().empty() || !batch_.warnings().empty()) send();
  }

 private:
  void send() {
    left_ = left_ || !sink_.send(batch_);
    batch_.Clear();
    bytes_ = 0;
  }

  Gateway& gateway_;
  const ServiceLineage& services_;
  const LogSink& sink_;
  std::optional<control::LogSource> source_;  // of the next line
  control::LogBatch batch_;
  std::size_t bytes_ = 0;
  bool left_ = false;
};

}  // namespace

Result<void> stream_task_logs(Gateway& gateway, const ContainerDirectory& containers,
                              const control::LogsRequest& request, const ServiceLineage& services,
                              const LogSink& sink) {
  if (const auto filter = LineFilter::compile(request.grep()); !filter) return filter.refusal();
  Result<LogScope> scope = Refusal{Errc::fault, "cannot read the state"};
  gateway.read([&](const View& view) { scope = scope_in(view, request, services); });
  if (!scope) return scope.refusal();
  scope->grep = request.grep();
  LineBatcher batcher{gateway, services, sink};
  read_swarm_logs(gateway, containers, *scope, query_of(request), batcher);
  batcher.flush();
  return {};
}

}  // namespace skein
