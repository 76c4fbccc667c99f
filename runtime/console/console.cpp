#include "runtime/console/console.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>
#include <utility>

#include "events/store/hidden_values.h"
#include "runtime/api/api_context.h"
#include "runtime/api/json/event_words.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/json/node_json.h"
#include "runtime/api/json/record_json.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/query_time.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/api/web_guard.h"
#include "runtime/console/cluster_overview.h"
#include "runtime/console/comparison.h"
#include "runtime/console/event_page.h"
#include "runtime/console/page_files.h"
#include "runtime/console/record_proof.h"
#include "runtime/console/timeline.h"
#include "runtime/control/why.h"

namespace skein {
namespace {

using GatewayPtr = std::shared_ptr<Gateway>;

constexpr std::chrono::seconds kChangeWait{25};  // shorter than the timeouts of proxies
constexpr std::chrono::milliseconds kLookEvery{250};
constexpr std::size_t kEventsMax = 500;
constexpr std::size_t kSpansDefault = 120;

// ---- which moment --------------------------------------------------------------------------------------------------

// `at`: the index of a record, or a time; without it, now.
Result<std::optional<Moment>> moment_of(const Query& query, const char* key = "at") {
  const std::string typed = query.get(key);
  if (typed.empty()) return std::optional<Moment>{};
  if (typed.find_first_not_of("0123456789") == std::string::npos) {
    const auto index = query.natural(key);
    if (!index) return index.refusal();
    return std::optional<Moment>{LogIndex{**index}};
  }
  const auto time = query_time(typed);
  if (!time) return time.refusal();
  return std::optional<Moment>{**time};
}

// Calls `look` with the View at the moment that the request names.
template <class Look>
Result<Json> look_at(Gateway& gateway, const Request& request, const Look& look) {
  const auto at = moment_of(request.target.query);
  if (!at) return at.refusal();
  Result<Json> out = Refusal{Errc::fault, "cannot read the state"};
  const auto reader = [&](const View& view) { out = look(view); };
  if (!*at) {
    gateway.read(reader);
  } else if (auto read = gateway.read_at(**at, reader); !read) {
    return read.refusal();
  }
  return out;
}

// ---- data ----------------------------------------------------------------------------------------------------------

Result<Json> overview(Gateway& gateway, const Request& request) {
  const auto at = moment_of(request.target.query);
  if (!at) return at.refusal();
  Json out;
  if (*at) {
    ClusterOverview then;
    if (auto read = gateway.read_at(**at, [&](const View& view) { then = overview_of(view); }); !read)
      return read.refusal();
    out = overview_to_json(then);
  } else {
    out = overview_to_json(overview_now(gateway));
    out["leader"] = gateway.leader_id();
  }
  return out;
}

Json task_json(const JoinedTask& named) {
  const Task& task = *named.task;
  const TaskStatus& status = task.status();
  Json out{{"id", task.id()},
           {"service", task.service_id()},
           {"serviceName", named.service ? named.service->spec().name() : ""},
           {"slot", task.slot()},
           {"node", task.node_id()},
           {"nodeName", named.node ? named.node->description().hostname() : ""},
           {"state", state_name(status.state())},
           {"desired", state_name(task.desired())},
           {"image", named.spec ? named.spec->spec().task().container().image() : ""},
           {"since", time_json(status.at_ns())},
           {"created", time_json(task.created_at_ns())}};
  put(out, "text", status.error().empty() ? status.message() : status.error());
  put(out, "exitCode", std::int64_t{status.exit_code()});
  put(out, "outOfMemory", status.oom_killed());
  return out;
}

// The tasks of one service or one node, newest first.
Result<Json> tasks(Gateway& gateway, const Request& request) {
  const Query& query = request.target.query;
  std::vector<JoinedTask> found;
  auto looked = look_at(gateway, request, [&](const View& view) -> Result<Json> {
    const std::vector<TaskPtr> all =
        query.has("service") ? view.tasks_of_service(query.get("service")) : view.tasks_on_node(query.get("node"));
    for (const TaskPtr& task : all) found.push_back(join_task(view, task));
    return Json{};
  });
  if (!looked) return looked;
  std::ranges::sort(found, std::greater{}, [](const JoinedTask& each) { return each.task->created_at_ns(); });
  Json out = Json::array();
  for (const JoinedTask& each : found) out.push_back(task_json(each));
  return out;
}

// `key`: as value_key() gives it for this reader.
using ValueKey = std::optional<std::string>;

Json service_json_for(Service service, const ValueKey& key) {
  if (key) hide_values(*service.mutable_spec(), *key);
  if (key && service.has_previous_spec()) hide_values(*service.mutable_previous_spec(), *key);
  return service_to_json(service, {});
}

Json task_json_for(const View& view, const TaskPtr& task, const ValueKey& key) {
  auto joined = join_task(view, task);
  if (key && joined.spec) {
    auto spec = std::make_shared<SpecVersion>(*joined.spec);
    hide_values(*spec->mutable_spec(), *key);
    joined.spec = std::move(spec);
  }
  return task_to_json(joined);
}

// The object in the format of `docker inspect`.
Result<Json> object(Gateway& gateway, const Request& request, const ValueKey& key) {
  const std::string kind = request.capture("kind"), id = request.capture("id");
  const std::string leader = gateway.leader_id();
  return look_at(gateway, request, [&](const View& view) -> Result<Json> {
    if (const auto found = kind == "service" ? view.service(id) : nullptr) return service_json_for(*found, key);
    if (const auto found = kind == "node" ? view.node(id) : nullptr) return node_to_json(*found, leader);
    if (const auto found = kind == "network" ? view.network(id) : nullptr) return network_to_json(*found);
    if (const auto found = kind == "task" ? view.task(id) : nullptr) return task_json_for(view, found, key);
    return Refusal{Errc::not_found, kind + " " + id + " did not exist at that moment"};
  });
}

Result<control::Kind> kind_of(const std::string& word) {
  const AggregateRow* row = aggregate_named(word);
  if (row != nullptr && row->removed_by >= 0) return static_cast<control::Kind>(row->listed_as);
  return Refusal{Errc::invalid, "why needs a task, a service, a node, a secret, a config or a network"};
}

Result<Reasons> find_reasons(Gateway& gateway, const Request& request) {
  const auto kind = kind_of(request.capture("kind"));
  if (!kind) return kind.refusal();
  const auto at = moment_of(request.target.query);
  if (!at) return at.refusal();
  return why(gateway, *kind, request.capture("id"), *at, [] { return false; });
}

Result<Json> reasons(Gateway& gateway, const Request& request) {
  const auto found = find_reasons(gateway, request);
  if (!found) return found.refusal();
  Json out{{"id", found->id}, {"name", found->name}, {"cutShort", found->cut_short}, {"steps", Json::array()}};
  const control::Explanation& explanation = found->explanation;
  out["sentence"] = explanation.sentence();
  out["notes"] = std::vector<std::string>{explanation.notes().begin(), explanation.notes().end()};
  EventNames names;
  gateway.read([&](const View& view) {
    for (const control::WhyStep& step : found->steps) add_names(step.record(), view, names);
  });
  for (const control::WhyStep& step : found->steps) {
    Json& told = out["steps"].emplace_back(record_to_json(step.record(), names));
    put(told, "leftOut", std::uint64_t{step.events_left_out()});
  }
  return out;
}

Result<Json> events(Gateway& gateway, const Request& request) {
  const Query& query = request.target.query;
  const auto before = query.natural("before"), count = query.natural("count");
  if (!before) return before.refusal();
  if (!count) return count.refusal();
  return event_page(gateway, {query.all("filter"), LogIndex{before->value_or(0)},
                              std::clamp<std::size_t>(count->value_or(100), 1, kEventsMax)});
}

Result<Json> record(Gateway& gateway, const Request& request) {
  const auto wanted = request.target.query.natural("index");
  if (!wanted) return wanted.refusal();
  const auto found = gateway.record(LogIndex{wanted->value_or(0)});
  if (!found) return found.refusal();
  Json out = Json::array();
  for (Json& line : record_lines(**found)) out.push_back(std::move(line));
  return out;
}

Result<Json> spans(Gateway& gateway, const Request& request) {
  const Query& query = request.target.query;
  const auto begin = query_time(query.get("from")), end = query_time(query.get("to"));
  if (!begin) return begin.refusal();
  if (!end) return end.refusal();
  const auto count = query.natural("spans");
  if (!count) return count.refusal();
  const auto line =
      timeline(gateway, begin->value_or(WallTime{}), end->value_or(WallTime{}), count->value_or(kSpansDefault));
  if (!line) return line.refusal();
  return Json{{"begin", rfc3339(line->begin)}, {"end", rfc3339(line->end)}, {"starts", line->starts}};
}

// Answers when the log has records after `after`, or after kChangeWait.
Result<Response> changes(const GatewayPtr& gateway, const Request& request) {
  const auto after = request.target.query.natural("after");
  if (!after) return after.refusal();
  Response response;
  response.stream = [gateway, after = after->value_or(0)](OutStream& out) -> Result<void> {
    const auto tail = gateway->tail(LogIndex{after + 1});
    const auto until = std::chrono::steady_clock::now() + kChangeWait;
    bool changed = false;
    while (!changed && !out.gone() && std::chrono::steady_clock::now() < until) {
      const auto records = tail->next(kLookEvery);
      if (!records) return records.refusal();
      changed = !records->empty();
    }
    out.write(dump(Json{{"changed", changed}}));
    return {};
  };
  return response;
}

// ---- proofs --------------------------------------------------------------------------------------------------------

struct Audited {
  Gateway& gateway;
  LogAudit& audit;
};

// One record, or all records that explain the state of an object.
Result<std::vector<LogIndex>> records_to_prove(Gateway& gateway, const Request& request) {
  if (request.capture("kind") == "record") {
    const std::string typed = request.capture("id");
    std::uint64_t index = 0;
    const auto [end, error] = std::from_chars(typed.data(), typed.data() + typed.size(), index);
    if (error != std::errc{} || end != typed.data() + typed.size()) return invalid("not the index of a record");
    return std::vector{LogIndex{index}};
  }
  const auto found = find_reasons(gateway, request);
  if (!found) return found.refusal();
  std::vector<LogIndex> records;
  for (const control::WhyStep& step : found->steps) records.emplace_back(step.record().index());
  return records;
}

Result<Response> head(const Audited& on, const Request& /*request*/) {
  const Result<Json> found = signed_head(on.audit, on.gateway);
  if (!found) return found.refusal();
  return json_response(*found);
}

Result<Response> claim(const Audited& on, const Request& request) {
  const auto records = records_to_prove(on.gateway, request);
  if (!records) return records.refusal();
  Result<std::string> file =
      claim_file(on.audit, *records, request.capture("id"), is_reader(request) && hides_values(&on.gateway));
  if (!file) return file.refusal();
  Response response = plain_response(200, *std::move(file));
  response.headers = {{"Content-Disposition", "attachment"}};  // the page's link names the file
  return response;
}

// ---- the page ------------------------------------------------------------------------------------------------------

const char* type_of(std::string_view name) {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  return "text/javascript; charset=utf-8";
}

Response file_response(const PageFile& file) {
  Response response;
  response.content_type = type_of(file.name);
  response.headers = {{"Content-Encoding", "gzip"}};
  response.body = file.gzip;
  return response;
}

Result<Response> page_file(const std::string& name) {
  for (const PageFile& file : page_files())
    if (file.name == name) return file_response(file);
  return Refusal{Errc::not_found, "page not found"};
}

// ---- routes --------------------------------------------------------------------------------------------------------

using ConsolePorts = Console::Options;

Result<GatewayPtr> console_gateway(const ConsolePorts& ports) {
  if (GatewayPtr here = ports.gateway()) return here;
  return Refusal{Errc::unavailable, "This node is not a swarm manager. Open the console of a manager."};
}

template <Result<Json> (*find)(Gateway&, const Request&)>
Result<Response> data_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const Result<Json> found = find(*gateway_for_reader(request, *here), request);
  if (!found) return found.refusal();
  return json_response(*found);
}

template <Result<Response> (*find)(const Audited&, const Request&)>
Result<Response> proof_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const std::shared_ptr<LogAudit> audit = ports.audit();
  if (!audit) return Refusal{Errc::unavailable, "this manager is starting"};
  return find({**here, *audit}, request);
}

Result<Response> changes_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  return here ? changes(*here, request) : here.refusal();
}

Result<Response> object_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const Result<Json> found = object(**here, request, is_reader(request) ? value_key(**here) : std::nullopt);
  if (!found) return found.refusal();
  return json_response(*found);
}

Result<Response> compare_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const auto from = moment_of(request.target.query, "from"), to = moment_of(request.target.query);
  if (!from) return from.refusal();
  if (!to) return to.refusal();
  const Result<Json> found = comparison(**here, *from, *to, is_reader(request) ? value_key(**here) : std::nullopt);
  if (!found) return found.refusal();
  return json_response(*found);
}

Result<Response> logs_route(const ConsolePorts& ports, const Request& request) {
  Request same = request;
  return ports.engine(same);
}

Result<Response> page_route(const ConsolePorts& /*ports*/, const Request& request) {
  return page_file(request.captured.empty() ? "index.html" : request.capture("file"));
}

// An open page asks again after each record, so an access for each request would never end.
constexpr Operation page_read(std::string_view path) {
  return {"GET", path, "console", Effect::quiet, {}, Body::none, Readers::auditors};
}

std::vector<Route<ConsolePorts>> console_routes() {
  return {
      {page_read("/data/cluster"), data_route<overview>},
      {page_read("/data/tasks"), data_route<tasks>},
      {page_read("/data/events"), data_route<events>},
      {page_read("/data/timeline"), data_route<spans>},
      {page_read("/data/record"), data_route<record>},
      {page_read("/data/why/{kind}/{id}"), data_route<reasons>},
      {page_read("/data/object/{kind}/{id}"), object_route},
      {page_read("/data/compare"), compare_route},
      {page_read("/data/head"), proof_route<head>},
      {page_read("/data/claim/{kind}/{id}"), proof_route<claim>},
      {page_read("/data/changes"), changes_route},
      {{"GET", "/services/{id}/logs", "service logs", Effect::disclose, kServiceId}, logs_route},
      {{"GET", "/tasks/{id}/logs", "service logs", Effect::disclose, kTaskId}, logs_route},
      {page_read("/"), page_route},
      {page_read("/{file}"), page_route},
  };
}

}  // namespace

// Text from users cannot run as a script, and no other page can embed or read this one.
HeaderList Console::headers() {
  return {{"Content-Security-Policy",
           "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
           "base-uri 'none'; form-action 'self'; frame-ancestors 'none'"},
          {"X-Content-Type-Options", "nosniff"},
          {"Referrer-Policy", "no-referrer"},
          {"Cache-Control", "no-store"}};
}

Console::Console(Options options) : options_{std::move(options)} {
  router_.check_with(refuse_web_pages);
  router_.add(console_routes(), options_);
}

std::vector<Operation> Console::operations() { return operations_of(console_routes()); }

Answer Console::answer_for_everybody() const {
  return [this](Request& request) {
    if (!request.peer.certified) request.peer.reads_only = true;
    return router_.answer(request);
  };
}

}  // namespace skein
