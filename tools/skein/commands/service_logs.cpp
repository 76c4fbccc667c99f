// service logs and stack logs: what the tasks wrote, each line with where it comes from.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <ostream>
#include <utility>

#include "events/domain/reasons.h"
#include "runtime/input/pattern.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/commands/stack_logs.h"
#include "tools/skein/compose/stack_name.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct LogFlags {
  bool is_stack = false;
  std::string typed, tail, grep;
  TimeRange time;
  bool follow = false, timestamps = false, raw = false, no_task_ids = false, no_trunc = false;
};

Result<void> read_tail(const std::string& text, control::LogsRequest& request) {
  if (text.empty() || text == "all") return {};
  const auto tail = parse_natural(text);
  if (!tail) return Refusal{Errc::invalid, "invalid argument " + in_quotes(text) + " for \"--tail\" flag"};
  request.set_tail(*tail);
  return {};
}

Result<control::LogsRequest> request_of(Session& session, const LogFlags& flags) {
  control::LogsRequest request;
  request.set_follow(flags.follow);
  request.set_grep(flags.grep);
  if (auto tail = read_tail(flags.tail, request); !tail) return tail.refusal();
  if (flags.time.since) {
    const auto since = time_typed(session, *flags.time.since);
    if (!since) return since.refusal();
    request.set_since_ns(since->ns);
  }
  if (flags.time.until) {
    const auto until = time_typed(session, *flags.time.until, Bound::to);
    if (!until) return until.refusal();
    request.set_until_ns(until->ns);
  }
  return request;
}

// "web.1.abcdef012345@node1", padded to the widest so far.
class Prefixes {
 public:
  Prefixes(Session& session, const LogFlags& flags) : session_{session}, flags_{flags} {}

  void note_source(const control::LogLine& line) {
    if (flags_.raw || !line.has_source()) return;
    const control::LogSource& source = line.source();
    const std::string service = source.service_name().empty() ? source.service_id() : source.service_name();
    const std::string slot = source.slot() != 0 ? std::to_string(source.slot()) : source.node_id();
    names_[line.task_id()] = with_id(service + "." + slot, line.task_id()) + "@" + host_of(source.node_id());
  }

  std::string of(const std::string& task_id) {
    if (flags_.raw) return "";
    const auto known = names_.try_emplace(task_id, task_id).first;
    width_ = std::max(width_, known->second.size());
    return fmt::format("{:<{}}    | ", known->second, width_);
  }

 private:
  std::string with_id(const std::string& label, const std::string& task_id) const {
    return flags_.no_task_ids ? label : label + "." + (flags_.no_trunc ? task_id : short_id(task_id));
  }
  const std::string& host_of(const std::string& node_id) {
    const auto [known, is_new] = hosts_.try_emplace(node_id, node_id);
    if (!is_new) return known->second;
    control::Question question;
    question.set_kind(control::NODES);
    question.add_typed(node_id);
    if (const auto answer = session_.ask(question)) known->second = hostname_of(*answer, node_id);
    return known->second;
  }

  Session& session_;
  const LogFlags& flags_;
  std::map<std::string, std::string> names_, hosts_;
  std::size_t width_ = 0;
};

void print_line(Session& session, const LogFlags& flags, Prefixes& prefixes, const control::LogLine& line) {
  Output& out = line.error_stream() ? session.console.err : session.console.out;
  out << prefixes.of(line.task_id());
  if (flags.timestamps) out << rfc3339(WallTime{line.at_ns()}) << ' ';
  out.as_it_is(line.text());
  if (!line.text().ends_with('\n')) out << '\n';
}

// Returns false if a warning makes the command fail.
bool print_warnings(Session& session, const control::LogBatch& batch) {
  bool is_complete = true;
  for (int at = 0; at < batch.warnings_size(); ++at) {
    const std::string& warning = batch.warnings(at);
    const bool is_notice = reasons::is_notice(batch, at);
    session.console.err << (is_notice ? "" : "warning: incomplete log stream: ") << warning << '\n';
    is_complete = is_complete && is_notice;
  }
  return is_complete;
}

Result<void> put_subject(const LogFlags& flags, control::LogsRequest& request) {
  if (flags.is_stack) {
    if (Result<void> valid = check_stack_name(flags.typed); !valid) return valid;
    request.set_stack(flags.typed);
    return {};
  }
  request.set_service(flags.typed);
  return {};
}

int logs(Session& session, const LogFlags& flags) {
  if (const auto pattern = Pattern::compile(flags.grep); !pattern)
    return session.misuse("invalid argument for \"--grep\" flag: " + pattern.refusal().text);
  auto request = request_of(session, flags);
  if (!request) return session.refuse(request.refusal());
  if (const auto put = put_subject(flags, *request); !put) return session.fail(put.refusal());
  Prefixes prefixes{session, flags};
  bool is_complete = true;
  const auto take = [&](const control::LogBatch& batch) {
    for (const control::LogLine& line : batch.lines()) {
      prefixes.note_source(line);
      print_line(session, flags, prefixes, line);
    }
    session.console.out.flush();
    is_complete = print_warnings(session, batch) && is_complete;
    return true;
  };
  auto done = session.client->task_logs(*request, take);
  if (!done && !flags.is_stack && done.refusal().code == Errc::not_found) {
    request->clear_service();
    request->set_task(flags.typed);
    done = session.client->task_logs(*request, take);
  }
  if (!done && !request->task().empty() && done.refusal().code == Errc::not_found)
    return session.complain("no such task or service: " + flags.typed);
  if (!done) return session.fail(done.refusal());
  return is_complete ? kDone : kFailed;
}

void add_logs_below(CLI::App& parent, Session& session, bool is_stack) {
  CLI::App* command = parent.add_subcommand(
      "logs", is_stack ? "Fetch the logs of all services of a stack" : "Fetch the logs of a service or task");
  const auto flags = std::make_shared<LogFlags>();
  flags->is_stack = is_stack;
  command->add_flag("-f,--follow", flags->follow, "Follow log output");
  command->add_option("-n,--tail", flags->tail, "Number of lines to show from the end of the logs");
  flags->time.add(*command, "logs");
  command->add_option("--grep", flags->grep, "Show only lines that match this regular expression (RE2)");
  command->add_flag("-t,--timestamps", flags->timestamps, "Show timestamps");
  command->add_flag("--raw", flags->raw, "Do not neatly format logs");
  command->add_flag("--no-task-ids", flags->no_task_ids, "Do not include task IDs in output");
  command->add_flag("--no-trunc", flags->no_trunc, "Do not truncate output");
  command->add_option(is_stack ? "stack" : "service", flags->typed, is_stack ? "STACK" : "SERVICE|TASK")->required();
  command->callback([=, &session] { session.action = [=, &session] { return logs(session, *flags); }; });
}

}  // namespace

void add_service_log_command(CLI::App& service, Session& session) { add_logs_below(service, session, false); }
void add_stack_logs(CLI::App& stack, Session& session) { add_logs_below(stack, session, true); }

}  // namespace skein::cli
