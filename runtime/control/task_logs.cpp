#include "runtime/control/task_logs.h"

#include "runtime/api/streams/swarm_logs.h"

namespace skein {
namespace {

constexpr int kLinesMax = 256;  // a batch
constexpr std::size_t kLineBatchBytes = 64 * 1024;

Result<LogScope> scope_in(const View& view, const control::LogsRequest& request) {
  if (!request.task().empty()) {
    const auto task = view.find_task(request.task());
    if (!task) return task.refusal();
    return LogScope{"", (*task)->id()};
  }
  const auto service = view.find_service(request.service());
  if (!service) return service.refusal();
  return LogScope{(*service)->id(), ""};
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
  explicit LineBatcher(const LogSink& sink) : sink_{sink} {}

  bool take(const std::string& task_id, const LogLine& line) override {
    control::LogLine& out = *batch_.add_lines();
    out.set_task_id(task_id);
    out.set_error_stream(line.error_stream);
    out.set_at_ns(line.at.ns);
    out.set_text(line.text);
    bytes_ += line.text.size();
    if (batch_.lines_size() >= kLinesMax || bytes_ >= kLineBatchBytes) send();
    return !left_;
  }
  void trouble(const std::string& why) override { *batch_.add_warnings() = why; }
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

  const LogSink& sink_;
  control::LogBatch batch_;
  std::size_t bytes_ = 0;
  bool left_ = false;
};

}  // namespace

Result<void> stream_task_logs(Gateway& gateway, const ContainerDirectory& containers,
                              const control::LogsRequest& request, const LogSink& sink) {
  Result<LogScope> scope = Refusal{Errc::fault, "cannot read the state"};
  gateway.read([&](const View& view) { scope = scope_in(view, request); });
  if (!scope) return scope.refusal();
  LineBatcher batcher{sink};
  read_swarm_logs(gateway, containers, *scope, query_of(request), batcher);
  batcher.flush();
  return {};
}

}  // namespace skein
