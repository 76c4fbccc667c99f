// KeptOutput: the logs of tasks whose containers have been removed from this node, within a budget of size and age.
//
// Layout, in one folder that is created when it is first needed. Names hold all facts, so each change is one rename:
//   SERVICE.TASK.SLOT.CREATED.ENDED.UNTIL.CAUSE/   log, log.1 ...: hard links to the container's files
//   SERVICE.UNTIL.CAUSE                            an empty file: output of this service up to UNTIL was dropped
// A task without output leaves nothing. If the budget is full, the service that uses most of it loses its oldest task.
// Files are not flushed. Threads: any; calls wait for the one job that owns the index. Errors are logged, and a reader
// sees them as gaps.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/containers/container.h"
#include "runtime/system/work_pool.h"

namespace skein {

// Output that this node had and has dropped.
struct OutputGap {
  enum class Cause : unsigned char { rotated, size, age, not_kept, fault };  // the numbers are part of file names
  WallTime until;                                                            // ns 0: nothing is missing
  Cause cause = Cause::rotated;
};
const char* text_of(OutputGap::Cause cause);

OutputGap rotated_away(const Container& container);

struct KeptTask {
  std::string service_id, task_id;
  std::uint64_t slot = 0;
  WallTime created, ended;
  OutputGap gap;           // at the beginning of its output
  std::int64_t bytes = 0;  // what it counts against the budget
};

struct KeptService {
  std::deque<KeptTask> tasks;  // in the order of their ends
  OutputGap gap;               // of the tasks that were dropped
  std::int64_t bytes = 0;
};

class KeptOutput {
 public:
  struct Budget {
    std::int64_t bytes = 0, age_ns = 0;  // either 0: nothing is kept
  };
  static constexpr std::int64_t kTasksMax = 10'000;
  static constexpr std::size_t kServicesMax = 20'000;  // those that have only a gap included

  // Reads the folder, and drops what exceeds the budget.
  KeptOutput(std::string folder, Budget budget);
  ~KeptOutput() { owner_.close(); }
  KeptOutput(const KeptOutput&) = delete;
  KeptOutput& operator=(const KeptOutput&) = delete;

  // REQUIRES a task's container that has ended. Leaves its files as they are. May be repeated.
  void keep(const Container& container);
  void clear();  // the gaps too
  // Deletes the output of these tasks of the service for good. That is no gap.
  Result<void> erase(const std::string& service_id, const std::function<bool(const std::string& task_id)>& is_chosen);

  KeptService of_service(const std::string& service_id) const;
  std::optional<KeptTask> find(const std::string& task_id) const;
  // Null: it has been dropped.
  std::unique_ptr<LogCursor> open(const KeptTask& task, LogQuery query) const;

 private:
  void load();
  void add(KeptTask task);
  void drop_oldest(const std::string& service_id, OutputGap::Cause cause);
  void note_gap(const std::string& service_id, OutputGap gap);
  void drop_excess();
  void drop_expired();
  std::string folder_of(const KeptTask& task) const;
  std::string file_of(const std::string& service_id, const OutputGap& gap) const;
  bool is_off() const { return budget_.bytes <= 0 || budget_.age_ns <= 0; }

  const std::string folder_;
  const Budget budget_;
  mutable WorkPool owner_{1};  // of the rest
  std::map<std::string, KeptService> services_;
  std::map<std::string, std::string> service_of_;  // by task
  std::int64_t bytes_ = 0;
  WallTime next_expiry_;  // a timer is armed for it; ns 0: none is
};

// What a ContainerDirectory can know besides its containers.
class OutputHistory {
 public:
  virtual ~OutputHistory() = default;
  virtual const KeptOutput* kept_output() const = 0;  // may be null
  virtual OutputGap gap_of(const std::string& task_id) const = 0;
};

}  // namespace skein
