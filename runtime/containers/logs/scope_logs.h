// ScopeLogs: what the containers of a service, or of one task, on this machine have written, merged into one stream.
//
// Without follow, containers are read one after the other, in the order of their creation. With follow they take turns,
// those that come later too, and the stream has no end. Lines of one container keep their order; none is promised
// across containers (Docker promises none either). Nothing is read ahead: a caller that pauses costs no memory.
// Threads: one at a time. It has none of its own, and no call waits for lines.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "events/base/unique_fd.h"
#include "runtime/containers/logs/line_position.h"
#include "runtime/system/folder_watch.h"
#include "runtime/system/wakeup.h"

namespace skein {

struct LogScope {
  std::string service_id;                         // of this service, or
  std::string task_id;                            // of this task
  std::map<std::string, LinePosition> seen = {};  // by task: it is read from there on, whatever the query says
};

class LogTaker {
 public:
  virtual ~LogTaker() = default;
  virtual bool take(const std::string& task_id, const LogLine& line) = 0;  // false: the reader has gone
  virtual void trouble(const std::string& why) = 0;                        // some logs cannot be read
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
  struct Source {
    std::string task_id;
    std::unique_ptr<LogCursor> cursor;  // null: it has ended, or cannot be read
    LineSkip skip{{}};
    bool is_due = false;  // it is in due_
  };
  void listen();
  void take_changes(LogTaker& taker);
  void list_containers(LogTaker& taker);
  void add(const std::string& id, const std::string& task_id, LogTaker& taker);
  void make_due(const std::string& id);

  const ContainerDirectory& containers_;
  const LogScope scope_;
  const LogQuery query_;
  bool listed_ = false;
  std::deque<std::pair<std::string, std::string>> unopened_;  // without follow: container and task
  std::map<std::string, Source> sources_;                     // by container, until it is removed
  std::deque<std::string> due_;                               // containers

  std::shared_ptr<Changes> changes_;
  std::shared_ptr<void> subscription_;
  std::optional<FolderWatch> folders_;
  UniqueFd epoll_;
};

}  // namespace skein
