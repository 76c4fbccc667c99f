#include "runtime/console/console.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>
#include <utility>

#include "runtime/api/api_context.h"
#include "runtime/api/json/network_json.h"
#include "runtime/api/json/node_json.h"
#include "runtime/api/json/service_json.h"
#include "runtime/api/query_time.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/console/cluster_overview.h"
#include "runtime/console/comparison.h"
#include "runtime/console/event_page.h"
#include "runtime/console/inventory_pages.h"
#include "runtime/console/node_containers.h"
#include "runtime/console/page_files.h"
#include "runtime/console/record_proof.h"
#include "runtime/console/service_output.h"
#include "runtime/console/timeline.h"
#include "runtime/console/usage_pages.h"
#include "runtime/console/why_page.h"
#include "runtime/event_stream/event_filters.h"
#include "runtime/event_stream/log_line.h"
#include "runtime/history/filter_check.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

using GatewayPtr = std::shared_ptr<Gateway>;

constexpr std::chrono::seconds kChangeWait{25};  // shorter than the timeouts of proxies
constexpr std::chrono::milliseconds kConsolePollEvery{250};
constexpr std::size_t kEventsMax = 500;
constexpr std::size_t kSpansDefault = 120;

// ---- data ----------------------------------------------------------------------------------------------------------

Result<Json> overview(const PageRequest& page) {
  const TaskSlots slots = page.query().flag("brief") ? TaskSlots::omitted : TaskSlots::included;
  ClusterOverview found;
  if (!page.at)
    found = overview_now(page.gateway, slots);
  else if (auto read = page.read([&](const View& view) { found = overview_of(view, slots); }); !read)
    return read.refusal();
  for (const ValueKey key = page.value_key(); NodePtr & node : found.nodes) node = shown_with(key, node);
  const LogIndex oldest = page.gateway.first_index();
  const Result<RecordPtr> first = page.gateway.record(oldest);
  Json out = overview_to_json(found);
  if (!page.at) out["leader"] = page.gateway.leader_id();
  out["now"] = rfc3339(page.now());
  out["first"] = rfc3339(first ? WallTime{(*first)->at_ns()} : found.time);
  out["firstIndex"] = oldest.value();
  return out;
}

// The tasks of one service or one node: those that are to run, then the others, each newest first.
Result<Json> tasks(const PageRequest& page) {
  const Query& query = page.query();
  std::vector<JoinedTask> found;
  const Result<void> read = page.read([&](const View& view) {
    const std::vector<TaskPtr> all =
        query.has("service") ? view.tasks_of_service(query.get("service")) : view.tasks_on_node(query.get("node"));
    for (const TaskPtr& task : all) found.push_back(join_task(view, task));
  });
  if (!read) return read.refusal();
  std::ranges::sort(found, std::greater{}, [](const JoinedTask& each) {
    return std::pair{each.task->status().state() <= TASK_RUNNING, each.task->created_at_ns()};
  });
  Json out = Json::array();
  const ValueKey key = page.value_key();
  for (const JoinedTask& each : found) out.push_back(shown_task_json(each, key));
  return out;
}

Json task_json_for(const View& view, const TaskPtr& task, const ValueKey& key) {
  JoinedTask joined = join_task(view, shown_with(key, task));
  joined.spec = shown_with(key, joined.spec);
  for (NetworkPtr& network : joined.networks) network = shown_with(key, network);
  return task_to_json(joined);
}

// The object in the format of `docker inspect`.
Result<Json> object(const PageRequest& page) {
  const std::string kind = page.request.capture("kind"), id = page.request.capture("id");
  const std::string leader = page.gateway.leader_id();
  const ValueKey key = page.value_key();
  Result<Json> out = Refusal{Errc::not_found, kind + " " + id + " did not exist at that moment"};
  const Result<void> read = page.read([&](const View& view) {
    if (const auto found = kind == "service" ? shown_with(key, view.service(id)) : nullptr)
      out = service_to_json(*found, {});
    if (const auto found = kind == "node" ? shown_with(key, view.node(id)) : nullptr)
      out = page.at ? past_node_to_json(*found) : node_to_json(*found, leader);
    if (const auto found = kind == "network" ? shown_with(key, view.network(id)) : nullptr)
      out = network_to_json(*found);
    if (const auto found = kind == "task" ? view.task(id) : nullptr) out = task_json_for(view, found, key);
  });
  if (!read) return read.refusal();
  return out;
}

Result<Json> events(const PageRequest& page) {
  const Query& query = page.query();
  const auto before = query.natural("before"), count = query.natural("count");
  if (!before) return before.refusal();
  if (!count) return count.refusal();
  const auto filters = event_filters(query.all("filter"));
  if (!filters) return filters.refusal();
  if (auto valid = check_filter_forms(*filters); !valid) return valid.refusal();
  return event_page(page.gateway, {*filters, LogIndex{before->value_or(0)},
                                   std::clamp<std::size_t>(count->value_or(100), 1, kEventsMax),
                                   query.flag("fields") ? &page.unfiltered : nullptr});
}

Result<Json> record(const PageRequest& page) {
  const auto wanted = page.query().natural("index");
  if (!wanted) return wanted.refusal();
  const auto found = page.gateway.record(LogIndex{wanted->value_or(0)});
  if (!found) return found.refusal();
  Json out = Json::array();
  for (int event = 0; event < (*found)->events_size(); ++event)
    out.push_back(ordered_json_or_null(log_line(**found, event)));
  return out;
}

Result<Json> spans(const PageRequest& page) {
  const Query& query = page.query();
  const auto begin = query_time(query.get("from")), end = query_time(query.get("to"));
  if (!begin) return begin.refusal();
  if (!end) return end.refusal();
  const auto count = query.natural("spans");
  if (!count) return count.refusal();
  const auto line =
      timeline(page.gateway, begin->value_or(WallTime{}), end->value_or(WallTime{}), count->value_or(kSpansDefault));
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
      const auto records = tail->next(kConsolePollEvery);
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
  const auto at = moment_in_query(request.target.query, "at");
  if (!at) return at.refusal();
  const auto found = find_reasons(gateway, request, *at);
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

// ---- handlers -------------------------------------------------------------------------------------------------------

using ConsolePorts = Console::Options;

Result<GatewayPtr> console_gateway(const ConsolePorts& ports) {
  if (GatewayPtr here = ports.gateway()) return here;
  return Refusal{Errc::unavailable, "This node is not a swarm manager. Open the console of a manager."};
}

template <Result<Json> (*find)(const PageRequest&)>
Result<Response> data_handler(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const auto at = moment_in_query(request.target.query, "at");
  if (!at) return at.refusal();
  const GatewayPtr filtered = gateway_for_reader(request, *here);
  const Result<Json> found = find({request, ports.api, *filtered, **here, *at});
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

Result<Response> containers_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  if (!here) return here.refusal();
  const Result<Json> found = standalone_containers_of_node(**here, ports.engine, request);
  if (!found) return found.refusal();
  return json_response(*found);
}

Result<Response> output_route(const ConsolePorts& ports, const Request& request) {
  const Result<GatewayPtr> here = console_gateway(ports);
  return here ? service_output(*here, ports.api.containers, request) : here.refusal();
}

Result<Response> logs_route(const ConsolePorts& ports, const Request& request) {
  Request same = request;
  return ports.engine(same);
}

Result<Response> page_handler(const ConsolePorts& /*ports*/, const Request& request) {
  return page_file(request.captured.empty() ? "index.html" : request.capture("file"));
}

// An open page asks again after each record, so an access for each request would never end.
constexpr Operation page_read(std::string_view path) {
  return {"GET", path, "console", Effect::quiet, {}, Body::none, Readers::auditors};
}

std::vector<Handler<ConsolePorts>> console_handlers() {
  return {
      {page_read("/data/cluster"), data_handler<overview>},
      {page_read("/data/tasks"), data_handler<tasks>},
      {page_read("/data/events"), data_handler<events>},
      {page_read("/data/timeline"), data_handler<spans>},
      {page_read("/data/record"), data_handler<record>},
      {page_read("/data/why/{kind}/{id}"), data_handler<why_page>},
      {page_read("/data/object/{kind}/{id}"), data_handler<object>},
      {page_read("/data/compare"), data_handler<comparison>},
      {page_read("/data/versions"), data_handler<versions_page>},
      {page_read("/data/plan"), data_handler<plan_page>},
      {page_read("/data/status"), data_handler<status_page>},
      {page_read("/data/usage"), data_handler<usage_page>},
      {page_read("/data/requests"), data_handler<requests_page>},
      {page_read("/data/samples"), data_handler<samples_page>},
      {page_read("/data/uses"), data_handler<uses_page>},
      {page_read("/data/images"), data_handler<images_page>},
      {page_read("/data/paths"), data_handler<paths_page>},
      {page_read("/data/routes"), data_handler<routes_page>},
      {page_read("/data/volumes"), data_handler<volumes_page>},
      {{"GET", "/data/containers", "container ls", Effect::read}, containers_route},
      {page_read("/data/head"), proof_route<head>},
      {page_read("/data/claim/{kind}/{id}"), proof_route<claim>},
      {page_read("/data/changes"), changes_route},
      {{"GET", "/output/service/{id}", "service logs", Effect::disclose, kServiceId}, output_route},
      {{"GET", "/services/{id}/logs", "service logs", Effect::disclose, kServiceId}, logs_route},
      {{"GET", "/tasks/{id}/logs", "service logs", Effect::disclose, kTaskId}, logs_route},
      {page_read("/"), page_handler},
      {page_read("/{file}"), page_handler},
  };
}

}  // namespace

Console::Console(Options options) : options_{std::move(options)} { router_.add(console_handlers(), options_); }

std::vector<Operation> Console::operations() { return operations_of(console_handlers()); }

}  // namespace skein
