#include "runtime/console/service_output.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "events/domain/service.h"
#include "runtime/api/api_context.h"
#include "runtime/api/json/json_out.h"
#include "runtime/api/query_time.h"
#include "runtime/api/streams/swarm_logs.h"
#include "runtime/history/service_lineage.h"
#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::size_t kOutputBatchBytes = std::size_t{32} * 1024;

struct WantedOutput {
  std::string service_name;
  std::string task_id;  // empty: all
  LogScope scope;
  LogQuery query;
  bool is_global = false;
};

class OutputObjects final : public LogClient {
 public:
  OutputObjects(Gateway& gateway, const WantedOutput& wanted, OutStream& out)
      : gateway_{gateway}, wanted_{wanted}, out_{out} {}

  void source(const std::string& task_id, const TaskSource& source) override {
    const std::string node =
        read(gateway_, [&](const View& view) { return name_for_people(view, Aggregate::node, source.node_id); });
    names_[task_id] = {wanted_.service_name + "." + (wanted_.is_global ? node : std::to_string(source.slot)), node};
  }
  bool take(const std::string& task_id, const LogLine& line) override {
    if (!is_wanted(task_id)) return !gone_;
    const Names& names = names_[task_id];
    Json object{{"task", task_id}, {"name", names.task}, {"node", names.node}, {"us", line.at.ns / 1000}};
    put(object, "stderr", line.error_stream);
    object["text"] = line.text;
    add(object);
    return !gone_;
  }
  void trouble(const std::string& why) override { add(Json{{"warning", why}}); }
  void missing(const MissingOutput& part) override {
    if (part.task_id.empty() || is_wanted(part.task_id)) trouble(part.text);
  }
  bool gone() override { return gone_ = gone_ || out_.gone(); }
  void flush() override {
    if (!batch_.empty()) gone_ = gone_ || !out_.write(batch_);
    batch_.clear();
  }

 private:
  struct Names {
    std::string task, node;
  };
  bool is_wanted(const std::string& task_id) const { return wanted_.task_id.empty() || task_id == wanted_.task_id; }
  void add(const Json& object) {
    batch_ += dump(object) + "\n";
    if (batch_.size() >= kOutputBatchBytes) flush();
  }

  Gateway& gateway_;
  const WantedOutput& wanted_;
  OutStream& out_;
  std::map<std::string, Names> names_;  // by task id
  std::string batch_;
  bool gone_ = false;
};

// Rules were checked for the service. So a task is read directly only if it is known to be of that service; otherwise
// its lines are picked from those of the service.
Result<WantedOutput> wanted_output_in(const View& view, const Request& request) {
  const Result<ServicePtr> service = view.find_service(request.capture("id"));
  if (!service) return service.refusal();
  WantedOutput wanted{
      (*service)->spec().name(), request.target.query.get("task"), {}, {}, service::is_global((*service)->spec())};
  if (const TaskPtr task = view.task(wanted.task_id); task && task->service_id() == (*service)->id())
    wanted.scope.task_id = task->id();
  else
    wanted.scope.service_id = (*service)->id();
  return wanted;
}

}  // namespace

Result<Response> service_output(const std::shared_ptr<Gateway>& gateway, const ContainerDirectory& containers,
                                const Request& request) {
  const Query& query = request.target.query;
  const auto tail = query.natural("tail");
  if (!tail) return tail.refusal();
  const auto since = query_time(query.get("since")), until = query_time(query.get("until"));
  if (!since) return since.refusal();
  if (!until) return until.refusal();
  const std::string search = query.get("search");
  if (search.size() > kConsoleSearchBytesMax)
    return invalid(fmt::format("a search has at most {} bytes", kConsoleSearchBytesMax));
  Result<WantedOutput> found = read(*gateway, [&](const View& view) { return wanted_output_in(view, request); });
  if (!found) return found.refusal();
  if (!found->scope.service_id.empty()) {
    const auto lineage = lineage_of_service(*gateway, found->service_name, [] { return false; });
    if (!lineage) return lineage.refusal();
    found->scope.service_ids = lineage->ids();
  }
  if (!search.empty()) found->scope.grep = "(?i)" + RE2::QuoteMeta(search);
  found->query.out = !query.flag("stderr");
  found->query.follow = query.flag("follow");
  if (search.empty()) found->query.tail = std::min(tail->value_or(kConsoleTailMax), kConsoleTailMax);
  found->query.since = since->value_or(WallTime{});
  found->query.until = until->value_or(WallTime{});
  Response response;
  response.content_type = "application/x-ndjson";
  response.stream = [gateway, &containers, wanted = *std::move(found)](OutStream& out) -> Result<void> {
    if (!out.open()) return {};
    OutputObjects objects{*gateway, wanted, out};
    read_swarm_logs(*gateway, containers, wanted.scope, wanted.query, objects);
    objects.flush();
    return {};
  };
  return response;
}

}  // namespace skein
