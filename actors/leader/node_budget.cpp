#include "actors/leader/node_budget.h"

#include <algorithm>
#include <set>
#include <utility>

#include "events/domain/stamp.h"

namespace skein {
namespace {

constexpr std::size_t kKeptMax = 64;  // then the wire stops reading
constexpr std::size_t kAccessUnit = 256;

// Cuts between two characters, because protobuf accepts only valid UTF-8.
void cut(std::string& text) {
  if (text.size() <= kStatusTextMax) return;
  std::size_t end = kStatusTextMax;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  text.resize(end);
}

std::set<std::string> attached_to(const wire::AgentHello& hello) {
  std::set<std::string> all;
  for (const AttachedContainer& container : hello.attached()) all.insert(container.SerializeAsString());
  return all;
}

// About how many records the hello may lead to.
std::int64_t news_in(const wire::AgentHello& now, const wire::AgentHello& before) {
  std::int64_t news = same(now.description(), before.description()) && now.addr() == before.addr() &&
                              now.manager_addr() == before.manager_addr()
                          ? 0
                          : 1;
  const std::set<std::string> here = attached_to(now);
  const std::set<std::string> there = attached_to(before);
  const auto count_new = [](const std::set<std::string>& all, const std::set<std::string>& known) {
    return std::ranges::count_if(all, [&](const std::string& one) { return !known.contains(one); });
  };
  return news + count_new(here, there) + count_new(there, here);
}

}  // namespace

TaskStatus bounded(TaskStatus status) {
  cut(*status.mutable_message());
  cut(*status.mutable_error());
  cut(*status.mutable_container_id());
  return status;
}

bool NodeBudget::may_report(const TaskReport& report, TaskState known, std::int64_t now_ns) {
  const auto forward = forward_.find(report.task_id());
  const TaskState furthest = forward == forward_.end() ? known : std::max(known, forward->second);
  const bool goes_on = report.status().state() > furthest;
  if (goes_on) forward_[report.task_id()] = report.status().state();
  if (goes_on || (!hello_ && news_.take(1, now_ns))) {
    reports_.erase(report.task_id());
    return true;
  }
  reports_[report.task_id()] = report;
  return false;
}

bool NodeBudget::may_say_hello(const wire::AgentHello& hello, std::int64_t now_ns) {
  if (news_.take(news_in(hello, said_), now_ns)) {
    said_ = hello;
    hello_.reset();
    return true;
  }
  hello_ = hello;
  return false;
}

bool NodeBudget::may_log_accesses(const wire::AccessReport& report, std::int64_t now_ns) {
  return accesses_.take(static_cast<std::int64_t>(1 + report.ByteSizeLong() / kAccessUnit), now_ns);
}

void NodeBudget::heard(const Message& message, std::int64_t now_ns) {
  if (kept_.size() < kKeptMax && (!kept_.empty() || !messages_.take(1, now_ns))) kept_.push_back(message);
}

void NodeBudget::let_go(std::int64_t now_ns) {
  while (!kept_.empty() && messages_.take(1, now_ns)) kept_.pop_front();
}

void NodeBudget::logged(const std::string& task_id, TaskState state) {
  const auto forward = forward_.find(task_id);
  if (forward != forward_.end() && forward->second <= state) forward_.erase(forward);
}

void NodeBudget::forget(const std::string& task_id) {
  forward_.erase(task_id);
  reports_.erase(task_id);
}

std::int64_t NodeBudget::next_ns() const {
  std::int64_t next = 0;
  const auto consider = [&](bool waits, std::int64_t at_ns) {
    if (waits) next = next == 0 ? at_ns : std::min(next, at_ns);
  };
  consider(!kept_.empty(), messages_.ready_ns(1));
  consider(!reports_.empty() && !hello_, news_.ready_ns(1));
  consider(hello_.has_value(), hello_ ? news_.ready_ns(news_in(*hello_, said_)) : 0);
  return next;
}

std::optional<TaskReport> NodeBudget::next_report(std::int64_t now_ns) {
  if (reports_.empty() || hello_ || now_ns < news_.ready_ns(1)) return std::nullopt;  // a hello has priority
  return std::move(reports_.extract(reports_.begin()).mapped());
}

std::optional<wire::AgentHello> NodeBudget::next_hello(std::int64_t now_ns) {
  if (!hello_ || now_ns < news_.ready_ns(news_in(*hello_, said_))) return std::nullopt;
  return std::exchange(hello_, std::nullopt);
}

}  // namespace skein
