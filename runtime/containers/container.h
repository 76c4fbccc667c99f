// Container: all that the executor knows of one container, and its two files: record.json and task.pb.
//
// Is: plain data with a codec. Invariant: the record is written (rename) only once the container has been created, so
// a directory without one is a half-made container that an earlier life left behind, unless a container of `docker run`
// has run in it. Removal begins by renaming the record to kRemovedRecord. What belongs to a container of `docker run`
// is flushed to disk, because its files are wanted after a power cut; a task's is not, because its service replaces it.
// Both files are 0600: environments hold passwords.
#pragma once
#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/executor.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/system/process.h"

namespace skein {

inline constexpr const char* kRemovedRecord = "/removed.json";

enum class Phase : unsigned char { created, running, ended };

struct Container {
  ContainerRecord record;
  std::string dir;
  Phase phase = Phase::created;
  ProcessName init, monitor;
  std::string start_error;         // why it cannot be started, known since it was created
  bool waits_for_volumes = false;  // it gets its processes when it starts; start_error is set meanwhile
  std::string netns_path;
  std::string netns_for_crun;  // the same by an open descriptor of ours; while it is created, not saved
  std::string seccomp_key;     // likewise; see SeccompCache
  std::optional<std::vector<std::string>> bind_sources;  // likewise; see CreateCommand
  std::vector<std::string> anonymous_volumes;
  LogSettings log;
  int stop_signal = 15;
  bool was_shut_down = false;  // of a task: see ContainerInfo
  HealthConfig image_health;
  // Not saved. Ready when the start that is in progress has ended; invalid: it was not started by this daemon.
  std::shared_future<void> starting;
  // Not saved. Of a task that gets its processes only at its start, because it has volumes of other drivers.
  std::shared_ptr<const PrepareRequest> postponed;
  // Not saved. The calls of Executor::stop() that wait for its end; used only in its lane.
  std::shared_ptr<std::vector<Executor::Done>> stops = std::make_shared<std::vector<Executor::Done>>();
  // Set before its first file is deleted. Copies of this struct share it.
  std::shared_ptr<std::atomic<bool>> is_taken_down = std::make_shared<std::atomic<bool>>(false);

  ContainerInfo info() const;
  bool has_processes() const { return phase != Phase::ended && start_error.empty(); }
  void set_phase(Phase now);  // and what the record says of it
};

// The record, and the task if it has no file yet: it changes only where save_task() is called.
Result<void> save_container(const Container& container);
Result<void> save_task(const Container& container);
// Refused: the text names the file.
Result<Container> load_record(const std::string& dir);  // without its task
Result<AssignedTaskPtr> load_task(const std::string& dir);

}  // namespace skein
