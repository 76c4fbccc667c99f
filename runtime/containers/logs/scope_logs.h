// ScopeLogs: what the tasks of some services, or one task, have written on this machine, merged into one stream.
//
// The output of removed containers (kept_output.h) comes first; for `tail`, that of one service counts as one log.
// Without follow, containers are read one after the other, in the order of their creation. With follow they take turns,
// those that come later too, and the stream has no end. Lines of one container keep their order; none is promised
// across containers (Docker promises none either). Nothing is read ahead: a caller that pauses costs no memory.
// Threads: one at a time. It has none of its own, and no call waits for lines.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/containers/logs/kept_output.h"
#include "runtime/containers/logs/line_position.h"
#include "runtime/input/pattern.h"
#include "runtime/system/folder_watch.h"
#include "runtime/system/wakeup.h"

namespace skein {

struct LogScope {
  std::string service_id;                         // of this service, or
  std::string task_id;                            // of this task
  std::map<std::string, LinePosition> seen = {};  // by task: it is read from there on, whatever the query says
  std::vector<std::string> service_ids = {};      // further services
  std::string grep = {};                          // only lines that match this RE2 expression; `tail` counts all lines

  std::set<std::string> services() const;  // none for a task
};

// LogScope::grep, compiled.
class LineFilter {
 public:
  static Result<LineFilter> compile(const std::string& grep);  // refused as Pattern::compile()
  bool passes(std::string_view line) const;                    // the end of the line is not part of the text

 private:
  std::optional<Pattern> pattern_;
};

// Whose lines they are. The cluster may have forgotten the task.
struct TaskSource {
  std::string service_id;
  std::uint64_t slot = 0;
  std::string node_id = {};  // ScopeLogs leaves it empty
};

class LogTaker {
 public:
  virtual ~LogTaker() = default;
  virtual bool take(const std::string& task_id, const LogLine& line) = 0;  // false: the reader has gone
  virtual void trouble(const std::string& why) = 0;                        // some logs cannot be read
  // Called before the first line of a task.
  virtual void source(const std::string& /*task_id*/, const TaskSource& /*source*/) {}
  // Output up to `until` is gone. `id` is that of a task, or of a service for its tasks that have ended.
  virtual void gap(const std::string& /*id*/, WallTime /*until*/, const std::string& /*why*/) {}
};

class ScopeLogs {
 public:
  ScopeLogs(const ContainerDirectory& containers, LogScope scope, const LogQuery& query);

  // Reads one block of one log. After `waiting`, call it again when fd() is readable, or after FolderWatch::kPollMs if
  // needs_polling().
  LogCursor::Progress read(LogTaker& taker);

  // These three are for follow only.
  int fd() const { return epoll_.get(); }
  bool needs_polling() const { return !epoll_ || (folders_ && folders_->needs_polling()); }
  // Its signal makes fd() readable until the next read(). For a caller that waits for other things too.
  std::shared_ptr<const Wakeup> wakeup() const;

 private:
  struct Changes;
  struct Listed {
    std::string id, task_id;
    TaskSource of;
    bool is_new = false;  // of a change: the container was created
  };
  struct Source {
    std::string task_id;
    std::optional<TaskSource> unnamed;  // until the first line
    std::unique_ptr<LogCursor> cursor;  // null: it has ended, or cannot be read
    LineSkip skip{{}};
    bool is_due = false;  // it is in due_
  };
  struct Removed {
    KeptTask task;
    std::optional<std::uint64_t> tail;
  };
  bool is_in_scope(const ContainerRecord& container) const;
  void listen();
  void take_changes(LogTaker& taker);
  std::set<std::string> list_containers(LogTaker& taker);  // returns their tasks
  void list_removed(const std::set<std::string>& present, LogTaker& taker);
  void add_removed(const std::deque<KeptTask>& tasks);
  bool add_if_removed(const std::string& task_id);
  void add(const Listed& container, LogTaker& taker);
  LogQuery prepare(Source& source, LogQuery query) const;
  void report_gap(const std::string& id, const OutputGap& gap, LogTaker& taker) const;
  bool read_removed(LogTaker& taker);  // false: none is left
  LogCursor::Progress read_block(Source& source, LogTaker& taker) const;
  void make_due(const std::string& id);

  const ContainerDirectory& containers_;
  const OutputHistory* const history_;  // null: the directory has none
  const KeptOutput* const kept_;        // likewise, or the scope is without it
  const LogScope scope_;
  const std::set<std::string> services_;
  const Result<LineFilter> filter_;
  LogQuery query_;
  bool listed_ = false;
  std::deque<Listed> unopened_;            // without follow
  std::map<std::string, Source> sources_;  // by container, until it is removed
  std::deque<std::string> due_;            // containers
  std::deque<Removed> removed_;            // not yet opened
  std::set<std::string> removed_tasks_;    // all that have been in removed_
  Source removed_source_;

  std::shared_ptr<Changes> changes_;
  std::shared_ptr<void> subscription_;
  std::optional<FolderWatch> folders_;
  UniqueFd epoll_;
};

}  // namespace skein
