#include "actors/leader/leader_log_relay.h"
#include "actors/ports/remote_logs.h"

#include <caf/send.hpp>
#include <utility>

namespace skein {
namespace {

LogsRead ended(const std::string& order_id, const std::string& error, bool refuses_reader = false) {
  auto lines = std::make_shared<wire::LogLines>();
  lines->set_order_id(order_id);
  lines->set_end(true);
  lines->set_error(error);
  lines->set_refuses_reader(refuses_reader);
  return LogsRead{std::move(lines)};
}

std::string not_available(const std::string& node_id) { return "node " + node_id + " is not available"; }

}  // namespace

bool LeaderLogRelay::is_paced_by_reader(const wire::FromAgent& message) const {
  if (message.has_log_credit()) return asked_.contains(message.log_credit().order_id());
  const auto reader = message.has_log_lines() ? readers_.find(message.log_lines().order_id()) : readers_.end();
  return reader != readers_.end() && reader->second.credit > 0;
}

void LeaderLogRelay::ask(const wire::LogOrder& order, const Node& who, const LogLinesTaker& self,
                         const ToAgentSink& to_agent) {
  if (who.role() != MANAGER) return lines_for_agent(ended(order.id(), "only managers may read logs", true), to_agent);
  asked_[order.id()] = order.node_id();
  caf::anon_send(router_, ReadLogsOf{order, self});
}

void LeaderLogRelay::give_credit(const wire::LogCredit& credit) {
  const auto asked = asked_.find(credit.order_id());
  if (asked == asked_.end()) return;
  caf::anon_send(router_, LogCreditFor{asked->second, credit});
  if (has_left(credit)) asked_.erase(asked);
}

void LeaderLogRelay::lines_from_agent(const std::shared_ptr<const wire::FromAgent>& message) {
  const wire::LogLines& lines = message->log_lines();
  const auto reader = readers_.find(lines.order_id());
  if (reader == readers_.end()) return;
  if (reader->second.credit > 0) --reader->second.credit;
  caf::anon_send(reader->second.actor, LogsRead{{message, &lines}});
  if (lines.end()) readers_.erase(reader);
}

void LeaderLogRelay::read(const ReadLogsOf& read, const std::string& node_id, const ToAgentSink& to_agent) {
  if (!to_agent) return caf::anon_send(read.reader, ended(read.order.id(), not_available(node_id)));
  readers_[read.order.id()] = {read.reader, kLogWindow};
  auto message = std::make_shared<wire::ToAgent>();
  *message->mutable_read_logs() = read.order;
  to_agent->put(std::move(message));
}

void LeaderLogRelay::credit_agent(const wire::LogCredit& credit, const ToAgentSink& to_agent) {
  if (has_left(credit)) readers_.erase(credit.order_id());
  if (const auto reader = readers_.find(credit.order_id()); reader != readers_.end())
    reader->second.credit += credit.messages();
  if (!to_agent) return;
  auto message = std::make_shared<wire::ToAgent>();
  *message->mutable_log_credit() = credit;
  to_agent->put(std::move(message));
}

void LeaderLogRelay::lines_for_agent(const LogsRead& read, const ToAgentSink& to_agent) {
  if (read.lines->end()) asked_.erase(read.lines->order_id());
  if (!to_agent) return;
  auto message = std::make_shared<wire::ToAgent>();
  *message->mutable_log_lines() = *read.lines;
  to_agent->put(std::move(message));
}

void LeaderLogRelay::session_ended(const std::string& node_id) {
  for (const auto& [id, reader] : std::exchange(readers_, {}))
    caf::anon_send(reader.actor, ended(id, not_available(node_id)));
  for (const auto& [id, whose] : std::exchange(asked_, {})) {
    wire::LogCredit none;
    none.set_order_id(id);
    caf::anon_send(router_, LogCreditFor{whose, none});
  }
}

}  // namespace skein
