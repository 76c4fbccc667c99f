#include "tools/skein/commands/route_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/query/object_rows.h"
#include "runtime/query/route_rows.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/route_logs.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

// The result points into `answer`.
RouteRows routes_in(const control::Answer& answer) {
  RouteRows routes;
  for (const Service& service : answer.services()) add_route_rows(service, routes);
  return routes;
}

Result<RouteStatus> ask_route_status(Session& session) {
  const auto reply = session.client->survey(control::SurveyRequest::ROUTES);
  if (!reply) return reply.refusal();
  return reply->routes();
}

std::string route_options(const RouteRow& row) { return fmt::format("{}", fmt::join(row.options(), ",")); }

std::vector<std::string> entry_problems(const RouteStatus& status) {
  std::vector<std::string> lines;
  for (const EntryStatus& entry : status.entries()) {
    if (entry.state() == EntryStatus::FAILED)
      lines.push_back("Entry node " + entry.hostname() + ": " + entry.problem());
    if (entry.state() == EntryStatus::SILENT)
      lines.push_back("Entry node " + entry.hostname() + ": it is not connected, and gets no changes of routes");
  }
  return lines;
}

int list_routes(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  question.set_kind(control::SERVICES);
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  const auto routes = routes_in(*answer);
  const Result<RouteStatus> asked = question.has_at() || routes.empty() ? RouteStatus{} : ask_route_status(session);
  const RouteStatus status = asked ? *asked : RouteStatus{};
  std::map<std::string, std::string> tasks;
  for (const control::ServiceCounts& counts : answer->counts())
    tasks[counts.service_id()] = fmt::format("{}/{}", counts.running(), counts.desired());
  Listing out{{{"ROUTE", "Route"},
               {"SERVICE", "Service"},
               {"PORT", "Port"},
               {"HTTPS", "HTTPS"},
               {"TASKS", "Tasks"},
               {"OPTIONS", "Options"},
               {"ERROR", "Error"}}};
  for (const auto& [place, listed] : routes)
    out.add({place, listed.service->spec().name(), listed.spec.port() == 0 ? "-" : std::to_string(listed.spec.port()),
             listed.https(), tasks[listed.service->id()], route_options(listed), listed.problem(status)});
  const int shown = session.show(out, *options);
  if (!asked) session.console.err << "The state of the entry nodes is not known: " << asked.refusal().text << '\n';
  for (const std::string& line : entry_problems(status)) session.console.err << line << '\n';
  return shown;
}

int list_entry_nodes(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  if (flags.at) return session.misuse("the state of entry nodes is not in the log, so --at cannot show it");
  const Result<RouteStatus> status = ask_route_status(session);
  if (!status) return session.fail(status.refusal());
  Listing out{{{"NODE", "Node"}, {"ADDRESS", "Address"}, {"STATE", "State"}, {"ERROR", "Error"}}};
  std::vector<EntryStatus> entries{status->entries().begin(), status->entries().end()};
  std::ranges::stable_sort(entries, {}, &EntryStatus::hostname);
  for (const EntryStatus& entry : entries)
    out.add({entry.hostname(), entry.addr(), lower_case(EntryStatus::State_Name(entry.state())), entry.problem()});
  return session.show(out, *options);
}

// As the proxy chooses: the longest path of the host, else of its wildcard.
std::optional<std::string> matching_place(const RouteRows& routes, const std::string& typed) {
  std::string url = lower_case(typed.substr(0, typed.find_first_of("?#")));
  if (const std::size_t scheme = url.find("://"); scheme != url.npos) url.erase(0, scheme + 3);
  const std::string host = url.substr(0, url.find_first_of(":/"));
  const std::string path = url.substr(std::min(url.find('/'), url.size()));
  for (const std::string& name : {host, "*" + host.substr(std::min(host.find('.'), host.size()))})
    for (std::size_t end = path.size(); end != path.npos; end = end == 0 ? path.npos : path.rfind('/', end - 1))
      if (routes.contains(name + path.substr(0, end))) return name + path.substr(0, end);
  return std::nullopt;
}

// Empty if the log does not have that record any more.
std::string last_route_change(Session& session, const RouteRow& listed, std::uint64_t index) {
  control::ServiceHistoryRequest request;
  request.set_service(listed.service->id());
  const Result<ChangeReport> history = session.client->service_history(request);
  if (!history) return {};
  const auto is_of_route = [prefix = "[" + route::label_of(listed.spec, "")](const FieldChange& change) {
    const std::size_t at = change.field().find(prefix);
    return at != std::string::npos && change.field().find('.', at + prefix.size()) == std::string::npos;
  };
  std::uint64_t last = 0;
  for (const ObjectChange& version : history->objects())
    if (version.by() <= index &&
        (version.how() == ObjectChange::CREATED || std::ranges::any_of(version.fields(), is_of_route)))
      last = version.by();
  const auto author = std::ranges::find(history->authors(), last, &ChangeAuthor::index);
  if (author == history->authors().end()) return {};
  const Origin& origin = author->origin();
  return fmt::format("Its labels were last set by {} at {} (record {}{}).", origin.principal(),
                     time_text(author->at_ns()), last, origin.reason().empty() ? "" : ", reason: " + origin.reason());
}

// Empty if nothing is wrong with it.
std::string certificate_trouble(Session& session, control::Question question, const std::string& place) {
  question.set_kind(control::CERTIFICATES);
  question.add_typed(place.substr(0, place.find('/')));
  const auto answer = session.ask(question);
  if (!answer || answer->certificates().empty()) return {};
  const CertificateHealth health =
      health_of_certificate(answer->certificates(0), answer->cluster(), moment_shown(session, question, *answer));
  const std::string& text = health.message();
  return text.empty() ? text : "Its certificate: " + text + ".";
}

}  // namespace

Result<ExplainedRoute> explain_route(Session& session, const control::WhyRequest& request) {
  control::Question question;
  question.set_kind(control::SERVICES);
  if (request.has_at()) *question.mutable_at() = request.at();
  const auto answer = session.ask(question);
  if (!answer) return answer.refusal();
  const auto routes = routes_in(*answer);
  const std::optional<std::string> place = matching_place(routes, request.typed());
  if (!place)
    return Refusal{Errc::not_found, "no route has " + request.typed() + "; --at finds one that existed earlier"};
  const RouteRow& listed = routes.at(*place);
  const std::string options = route_options(listed);
  const std::string relation =
      listed.spec.port() == 0 ? "belongs to" : fmt::format("leads to port {} of", listed.spec.port());
  ExplainedRoute explained{listed.service->id(),
                           {fmt::format("Route {} {} service {}{}.", *place, relation, listed.service->spec().name(),
                                        options.empty() ? "" : " (" + options + ")"),
                            last_route_change(session, listed, answer->index())}};
  if (const Result<RouteStatus> status = request.has_at() ? RouteStatus{} : ask_route_status(session)) {
    explained.sentences.push_back(listed.problem(*status));
    for (std::string& line : entry_problems(*status)) explained.sentences.push_back(std::move(line));
  }
  explained.sentences.push_back(certificate_trouble(session, question, *place));
  std::erase(explained.sentences, "");
  return explained;
}

std::vector<Finding> route_findings(Session& session) {
  std::vector<Finding> findings;
  const Result<RouteStatus> status = ask_route_status(session);
  if (!status) return findings;
  for (const std::string& line : entry_problems(*status))
    findings.push_back({false, line, "Clients of that node may not reach the routes.", "skein route nodes"});
  if (status->problems().empty()) return findings;
  control::Question question;
  question.set_kind(control::SERVICES);
  std::map<std::string, std::string> names;  // by the route's key
  if (const auto answer = session.ask(question))
    for (const auto& [place, listed] : routes_in(*answer))
      names.emplace(route::key_of(listed.service->id(), listed.spec),
                    "Route " + place + " of service " + listed.service->spec().name());
  for (const RouteProblem& problem : status->problems()) {
    const std::string& name = names.try_emplace(problem.key(), "A route").first->second;
    findings.push_back({false, name + " does not work: " + problem.problem(), "It may answer 503.", "skein route ls"});
  }
  return findings;
}

void add_route_commands(CLI::App& app, Session& session) {
  CLI::App* route = app.add_subcommand("route", "Show HTTP routes and their requests")->require_subcommand(1);
  add_list_of_cluster(*route->add_subcommand("ls", "List routes")->alias("list"), session, list_routes);
  add_list_of_cluster(*route->add_subcommand("nodes", "List the entry nodes and the state of their proxies"), session,
                      list_entry_nodes);
  add_route_logs(*route, session);
}

}  // namespace skein::cli
