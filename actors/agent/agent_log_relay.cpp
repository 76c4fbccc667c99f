#include "actors/agent/agent_log_relay.h"

#include <utility>

namespace skein {
namespace {

std::shared_ptr<wire::LogLines> last_lines(const std::string& order_id, const std::string& error) {
  auto lines = std::make_shared<wire::LogLines>();
  lines->set_order_id(order_id);
  lines->set_end(true);
  lines->set_error(error);
  return lines;
}

}  // namespace

void AgentLogRelay::ask(const ReadLogs& read, const FromAgentSink& to_leader) {
  if (!to_leader) return read.inbox->put(last_lines(read.order.id(), "this node has no session with the leader"));
  asked_[read.order.id()] = read.inbox;
  auto message = std::make_shared<wire::FromAgent>();
  *message->mutable_read_logs() = read.order;
  to_leader->put(std::move(message));
}

void AgentLogRelay::give_credit(const wire::LogCredit& credit, const FromAgentSink& to_leader) {
  const auto asked = asked_.find(credit.order_id());
  if (asked == asked_.end()) return;
  if (has_left(credit)) asked_.erase(asked);
  if (!to_leader) return;
  auto message = std::make_shared<wire::FromAgent>();
  *message->mutable_log_credit() = credit;
  to_leader->put(std::move(message));
}

void AgentLogRelay::arrived(std::shared_ptr<const wire::LogLines> lines) {
  const auto asked = asked_.find(lines->order_id());
  if (asked == asked_.end()) return;
  const std::shared_ptr<LogLineQueue> inbox = asked->second;
  if (lines->end()) asked_.erase(asked);
  inbox->put(std::move(lines));
}

void AgentLogRelay::read_here(const wire::LogOrder& order, const FromAgentSink& to_leader) {
  const auto put = [to_leader](std::shared_ptr<wire::LogLines> lines) {
    auto message = std::make_shared<wire::FromAgent>();
    *message->mutable_log_lines() = std::move(*lines);
    to_leader->put(std::move(message));
  };
  if (here_ == nullptr) return put(last_lines(order.id(), "container logs are not available on this node"));
  here_->read(order, put);
}

void AgentLogRelay::credit_here(const wire::LogCredit& credit) {
  if (here_ != nullptr) here_->credit(credit);
}

void AgentLogRelay::session_ended() {
  for (const auto& [id, inbox] : std::exchange(asked_, {})) inbox->put(last_lines(id, "the leader has changed"));
  if (here_ != nullptr) here_->end_all();
}

}  // namespace skein
