// ContainerTable: the containers of this machine in memory, each change written beside its container first.
//
// Is: the ContainerDirectory (list, find, logs) and the executor's own memory. Is not: a policy.
// Invariants: one container a task; what a reader sees has been saved. A failed save is logged and kept in memory: the
// container is there all the same.
// Threads: any. Writers of one task take turns (Lanes); readers get copies.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/containers/container.h"
#include "runtime/containers/logs/kept_output.h"
#include "runtime/system/gate.h"
#include "runtime/system/mutex.h"

namespace skein {

class ContainerTable final : public ContainerDirectory, public OutputHistory {
 public:
  ContainerTable() = default;
  explicit ContainerTable(const KeptOutput& kept) : kept_{&kept} {}  // it outlives the table

  std::optional<Container> get(const std::string& task_id) const;
  std::vector<Container> all() const;
  // Those that run and whose log is due for rotation.
  std::vector<Container> outgrown_logs() const;
  // Saves, then shows. The result is that of saving.
  Result<void> put(const Container& container);
  // Standalone containers whose last save has failed since the previous call, by task. Call save_again() for each.
  std::set<std::string> take_unsaved();
  void save_again(const std::string& task_id);
  void put_loaded(Container container);
  void erase(const std::string& task_id);
  void set_restart(const std::string& task_id, const RestartState& state);  // saved
  // None is saved: another life of the daemon asks anew.
  void set_paused(const std::string& task_id, bool paused);
  void set_health(const std::string& task_id, Health health, std::uint64_t failing);
  void erase_health_output(const std::string& task_id);
  void health_answered(const std::string& task_id, HealthResult result);
  std::map<std::string, ProcessName> paused() const;          // their first processes, by task
  std::uint64_t pauses_of(const std::string& task_id) const;  // grows with each pause

  std::vector<ContainerRecord> list() const override;
  Result<ContainerRecord> find(const std::string& typed) const override;
  Result<std::unique_ptr<LogCursor>> open_log(const std::string& id, const LogQuery& query) const override;
  Result<ContainerRecord> of_task(const std::string& task_id) const override;
  std::shared_ptr<void> subscribe(OnChange listener) const override;
  const KeptOutput* kept_output() const override { return kept_; }
  OutputGap gap_of(const std::string& task_id) const override {
    const std::optional<Container> container = get(task_id);
    return container ? rotated_away(*container) : OutputGap{};
  }
  // Whether its log can still grow.
  bool running(const std::string& task_id) const;

 private:
  struct ChangeListener {
    OnChange call;
    Gate calls;  // those under way
  };
  Result<void> save(const Container& container);
  std::optional<ContainerRecord> shown_of(const std::string& task_id) const;
  // `before`: what shown_of() returned before the change.
  void notify(const std::optional<ContainerRecord>& before, const std::string& task_id) const;
  Result<Container> find_container(const std::string& typed) const;
  ContainerRecord shown(const Container& container) const REQUIRES(mutex_);
  void forget_id(const std::string& task_id) REQUIRES(mutex_);

  const KeptOutput* const kept_ = nullptr;
  mutable Mutex mutex_;  // not held during I/O or while a listener runs
  mutable std::vector<std::weak_ptr<ChangeListener>> listeners_ GUARDED_BY(mutex_);
  std::map<std::string, Container> by_task_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> task_by_id_ GUARDED_BY(mutex_);
  std::set<std::string> paused_ GUARDED_BY(mutex_);                 // tasks
  std::set<std::string> unsaved_ GUARDED_BY(mutex_);                // likewise
  std::map<std::string, std::uint64_t> pauses_ GUARDED_BY(mutex_);  // by task
  std::map<std::string, HealthRecord> health_ GUARDED_BY(mutex_);   // by task, of those that have a health check
};

}  // namespace skein
