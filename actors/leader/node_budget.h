// NodeBudget: limits how much work and how many log records one node can cause, whatever its agent sends. Data of the
// node actor, for one term.
//
//   progress of tasks      unlimited: a task has few states, and the leader assigned it to the node
//   other changes          limited: a new message in one state, a new description, containers that attach or leave.
//                          Above the limit the newest one waits and replaces older ones that wait
//   accesses               limited: above the limit they are not acknowledged, so the node sends them again
//   causes of failures     limited: above the limit they are left out
//   sessions               limited: one that is opened too soon is refused, and the existing one continues
//   messages               above a rate, a message is kept in memory for a while after it was handled. Until it is
//                          released, the wire reads only a few more (runtime/wire/session_credit.h)
// The caller passes the time, from a monotonic clock.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "actors/plan/node/token_bucket.h"
#include "events/proto/wire.pb.h"

namespace skein {

inline constexpr std::size_t kStatusTextMax = 4096;         // bytes of a task's message, and of its error
inline constexpr std::size_t kDescriptionMax = 256 * 1024;  // bytes of a node's description

// Cuts texts of a task's status that are too long.
TaskStatus bounded(TaskStatus status);

class NodeBudget {
 public:
  using Message = std::shared_ptr<const wire::FromAgent>;

  bool may_open_session(std::int64_t now_ns) { return sessions_.take(1, now_ns); }
  // True: write it to the log now. False: it waits here.
  bool may_report(const TaskReport& report, TaskState known, std::int64_t now_ns);
  bool may_say_hello(const wire::AgentHello& hello, std::int64_t now_ns);
  bool may_log_accesses(const wire::AccessReport& report, std::int64_t now_ns);
  bool may_describe_failure(std::int64_t now_ns) { return failures_.take(1, now_ns); }
  void heard(const Message& message, std::int64_t now_ns);
  void logged(const std::string& task_id, TaskState state);
  void forget(const std::string& task_id);  // the task is no longer on this node

  std::int64_t next_ns() const;  // when the next waiting item is due; 0: nothing waits
  std::optional<TaskReport> next_report(std::int64_t now_ns);
  std::optional<wire::AgentHello> next_hello(std::int64_t now_ns);
  void let_go(std::int64_t now_ns);  // releases messages that were kept long enough

 private:
  plan::TokenBucket sessions_{100, 1'000'000'000};
  plan::TokenBucket news_{1000, 500'000'000};
  plan::TokenBucket messages_{5000, 1'000'000};
  plan::TokenBucket accesses_{4000, 5'000'000};  // of kAccessUnit bytes each
  plan::TokenBucket failures_{20, 60'000'000'000};
  std::map<std::string, TaskState> forward_;   // furthest state reported for each task, until the log has it
  std::map<std::string, TaskReport> reports_;  // waiting, by task
  wire::AgentHello said_;                      // the last one that was accepted
  std::optional<wire::AgentHello> hello_;      // waiting
  std::deque<Message> kept_;
};

}  // namespace skein
