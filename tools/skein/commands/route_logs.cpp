#include "tools/skein/commands/route_logs.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <set>
#include <utility>

#include "runtime/api/json/json_out.h"
#include "runtime/query/route_requests.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/flags/request_filter.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kFollowRequestsEvery{500};

struct RouteLogFlags {
  RequestFlags filter;
  TimeRange time;
  std::uint32_t tail = 100;
  std::string format;
  bool follow = false;
};

Json logged_request_json(const LoggedRequest& request) {
  Json headers = Json::object();
  for (const std::string& header : request.headers())
    if (const std::size_t colon = header.find(": "); colon != header.npos)
      headers[header.substr(0, colon)] = header.substr(colon + 2);
  return {{"Time", time_json(request.at_ns())},
          {"Status", request.status()},
          {"DurationMs", request.answer_ms()},
          {"TotalMs", request.total_ms()},
          {"Bytes", request.bytes()},
          {"Client", request.client()},
          {"Method", request.method()},
          {"Scheme", request.scheme()},
          {"Host", request.host()},
          {"Path", request.path()},
          {"Query", request.query()},
          {"Headers", std::move(headers)},
          {"ServiceID", request.service_id()},
          {"TaskID", request.task_id()},
          {"Node", request.hostname()},
          {"Trouble", request.trouble()}};
}

// Columns of fixed width, so that the lines of --follow match.
std::string logged_request_text(const LoggedRequest& request) {
  std::string text = fmt::format("{}  {:>3}  {:>7}  {:<15}  {:<12}", time_text(request.at_ns()),
                                 request.status() == 0 ? "-" : std::to_string(request.status()),
                                 fmt::format("{}ms", request.answer_ms()), request.client(),
                                 request.task_id().empty() ? "-" : short_id(request.task_id()));
  if (!request.method().empty())
    text += fmt::format("  {} {}://{}{}{}{}", request.method(), request.scheme(), request.host(), request.path(),
                        request.query().empty() ? "" : "?", request.query());
  for (const std::string& header : request.headers()) text += "  [" + header + "]";
  return request.trouble().empty() ? text : text + "  (" + request.trouble() + ")";
}

Result<RequestQuestion> question_with_times(Session& session, const RouteLogFlags& flags) {
  Result<RequestQuestion> question = request_question(flags.filter);
  if (!question) return question;
  question->set_tail(flags.tail);
  const Result<WallTime> since = flags.time.since ? time_typed(session, *flags.time.since) : WallTime{};
  if (!since) return since.refusal();
  const Result<WallTime> until = flags.time.until ? time_typed(session, *flags.time.until, Bound::to) : WallTime{};
  if (!until) return until.refusal();
  if (flags.time.until && until->ns < since->ns) return invalid("--until is before --since");
  question->mutable_filter()->set_since_ns(since->ns);
  question->mutable_filter()->set_until_ns(until->ns);
  return question;
}

void print_requests(Terminal& console, const RequestAnswer& answer, Format format) {
  for (const LoggedRequest& request : answer.requests())
    console.out << (format == Format::json ? dump(logged_request_json(request)) : logged_request_text(request)) << '\n';
  console.out.flush();
}

// A note that holds at each look is printed once.
void print_request_notes(Terminal& console, const RequestAnswer& answer, std::set<std::string>& printed) {
  std::set<std::string> notes;
  for (const std::string& gap : answer.gaps()) notes.insert("note: " + gap);
  for (const std::string& silent : answer.silent()) notes.insert("warning: " + silent);
  for (const std::string& note : notes)
    if (!printed.contains(note)) console.err << note << '\n';
  printed = std::move(notes);
}

int show_route_logs(Session& session, const RouteLogFlags& flags) {
  const Result<Format> format = parse_format(flags.format);
  if (!format) return session.misuse(format.refusal().text);
  if (flags.follow && flags.time.until) return session.misuse("--follow and --until exclude each other");
  const Result<RequestQuestion> asked = question_with_times(session, flags);
  if (!asked) return session.refuse(asked.refusal());
  control::SurveyRequest request;
  RequestQuestion& question = *request.mutable_requests() = *asked;
  std::set<std::string> notes;
  bool was_silent = false;
  for (bool is_first = true; session.console.out; is_first = false) {
    const auto reply = session.client->survey(control::SurveyRequest::REQUESTS, request);
    if (!reply) return session.fail(reply.refusal());
    const RequestAnswer& answer = reply->requests();
    if (is_first && *format == Format::table)
      session.console.out << fmt::format("{:<24}  {:<6}{:>6}  {:<15}  {:<12}  REQUEST", "TIME", "STATUS", "TOOK",
                                         "CLIENT", "TASK")
                          << '\n';
    if (!is_first && answer.has_more())
      session.console.err << "note: requests are left out here: they come too fast" << '\n';
    print_requests(session.console, answer, *format);
    print_request_notes(session.console, answer, notes);
    if (std::exchange(was_silent, !answer.silent().empty()) && answer.silent().empty())
      session.console.err << "note: all nodes answer again, and what they have stored meanwhile is shown" << '\n';
    if (!flags.follow) {
      if (answer.has_more() && flags.tail > 0)
        session.console.err << "note: older requests may match, too; raise --tail or give --until" << '\n';
      return answer.silent().empty() ? kDone : kFailed;
    }
    for (const auto& [node_id, end] : answer.ends()) (*question.mutable_after())[node_id] = end;
    question.set_tail(kRequestsTailMax);
    session.console.pause(kFollowRequestsEvery);
  }
  return kFailed;
}

}  // namespace

void add_route_logs(CLI::App& route, Session& session) {
  CLI::App* command = route.add_subcommand("logs", "Search the requests that the entry nodes have served");
  const auto flags = std::make_shared<RouteLogFlags>();
  RequestFlags& filter = flags->filter;
  command->add_option("--status", filter.statuses, "Only these statuses, such as 404 or 5xx")->allow_extra_args(false);
  command->add_option("--path", filter.path, "Only paths that begin with this");
  command->add_option("--slower", filter.slower, "Only requests whose answer took longer, such as 500ms");
  command->add_option("--method", filter.method, "Only this method");
  command->add_option("--client", filter.client, "Only clients with this address, or in this network");
  flags->time.add(*command, "requests");
  command->add_option("-n,--tail", flags->tail, "Number of the newest requests to show")->capture_default_str();
  command->add_flag("-f,--follow", flags->follow, "Keep showing new requests");
  command->add_option("--format", flags->format, "Format output: table or json");
  command->add_option("route", filter.typed, "A service, or a host with an optional path");
  command->callback([=, &session] { session.action = [=, &session] { return show_route_logs(session, *flags); }; });
}

}  // namespace skein::cli
