// LogMerger: passes the lines of all nodes to one LogClient, names their tasks, and decides how missing output is
// reported (swarm_logs.h). Threads: one.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/api/streams/log_sources.h"
#include "runtime/api/streams/swarm_logs.h"

namespace skein {

using LinePositions = std::map<std::string, LinePosition>;  // by task

// As a LogTaker, it takes the lines of this node.
class LogMerger final : public LogTaker {
 public:
  // All arguments outlive it.
  LogMerger(Gateway& gateway, const LogScope& scope, const LogQuery& query, LogClient& client);

  bool take(const std::string& task_id, const LogLine& line) override;
  void trouble(const std::string& why) override;
  void source(const std::string& task_id, const TaskSource& source) override;
  void gap(const std::string& id, WallTime until, const std::string& why) override { gap_on(here_, id, until, why); }

  // Passes one message of another node on, except for its error. `seen`: how far each task was read.
  void take_message(const NodeLogSource& source, const wire::LogLines& lines, LinePositions& seen);
  void trouble_on(const std::string& node_id, const std::string& why);
  void node_is_silent(const std::string& node_id, const std::string& why);
  void report_lost_sources();
  void finish();  // without follow

 private:
  struct Part {
    MissingOutput output;
    bool is_gone = false;  // false: its node is silent
  };
  void name_task(const std::string& task_id, const TaskSource& source);
  void gap_on(const std::string& node_id, const std::string& id, WallTime until, const std::string& why);
  void report(Part part);

  Gateway& gateway_;
  const LogScope& scope_;
  const LogQuery& query_;
  LogClient& client_;
  const std::string here_;
  std::set<std::string> named_;     // tasks
  std::set<std::string> reported_;  // texts of gaps
  std::vector<Part> parts_;         // without follow
  std::uint64_t lines_ = 0;
  bool has_trouble_ = false;
};

}  // namespace skein
