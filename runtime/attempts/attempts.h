// Attempts: counts how often the daemon has ended during a piece of work that it would repeat at its next start.
//
// Work is a step (reading a record, starting) on a subject (a container, a service's spec, an image). While it runs, a
// marker file exists. A marker that the next daemon finds counts as one end; finishing the step, with any result,
// resets its count. Steps are counted apart, so that one that passes does not hide a later one that ends the daemon.
// Work that has been interrupted runs one piece at a time, so that a second end is not counted against its neighbours.
//
// The folder belongs on a tmpfs: markers cost no disk writes, and a power failure counts as no end. A file is named
// <number>.<ends>, with ".running" while the work runs, and changes only by rename. If it cannot be written, the work
// runs uncounted. Threads: any. docs/dev/design/supervision.md lists subjects and steps.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/system/mutex.h"

namespace skein {

struct AttemptTimes {
  std::chrono::milliseconds alone{5000};    // how long interrupted work keeps other such work waiting
  std::chrono::milliseconds pause{30'000};  // after the second end; doubles with each further one
};

class Attempts {
 public:
  static constexpr unsigned kEndsMax = 2;

  Attempts() = default;  // keeps no files, so it counts nothing
  explicit Attempts(std::string folder, AttemptTimes times = {});

  // The work lasts as long as the result, which must not outlive this object. Blocks while other interrupted work runs.
  // An end is also counted against `group`, a second subject, if there is one. No name contains a newline.
  [[nodiscard]] std::shared_ptr<void> begin(const std::string& subject, const std::string& step,
                                            const std::string& group = {});
  unsigned ends(const std::string& subject) const;  // of its step with the most
  unsigned ends(const std::string& subject, const std::string& step) const;

  // For work that is tried again by itself. Refused (failed_precondition): the subject has kEndsMax ends, and its
  // pause, which begins with this daemon, is not over. `what`: "image x"; `doing`: "pulling it".
  Result<void> admit(const std::string& subject, const std::string& what, const std::string& doing);
  // Logs "<what> is set aside: <why>", lists it until forget(), and returns it.
  std::string set_aside(const std::string& subject, const std::string& what, const std::string& why);
  void forget(const std::string& subject);  // its ends and its message
  std::vector<std::string> messages() const;

  // The daemon stops in good order: work that it does not finish is not counted.
  void stop();

 private:
  using Time = std::chrono::steady_clock::time_point;
  using Key = std::pair<std::string, std::string>;  // subject, step
  struct Marker {
    std::uint64_t number = 0;
    unsigned ends = 0, running = 0;
    std::string path;  // empty: it has no file
  };
  struct Message {
    std::string text;
    Time until;
  };
  using Markers = std::map<Key, Marker>;

  void read_marker(const std::string& name) REQUIRES(mutex_);
  void finish(const std::vector<Key>& keys, std::uint64_t turn);
  std::uint64_t take_turn() REQUIRES(mutex_);
  unsigned ends_of(const std::string& subject) const REQUIRES(mutex_);
  Markers::iterator store(Markers::iterator marker) REQUIRES(mutex_);  // erases it if it is idle; returns the next one
  void list(const std::string& subject, Message message) REQUIRES(mutex_);

  const std::string folder_{};
  const AttemptTimes times_{};
  const Time opened_ = std::chrono::steady_clock::now();
  mutable Mutex mutex_;
  CondVar turn_ended_;
  Markers markers_ GUARDED_BY(mutex_);
  std::map<std::string, Message> messages_ GUARDED_BY(mutex_);  // by subject
  std::uint64_t next_number_ GUARDED_BY(mutex_) = 0;
  std::uint64_t turn_ GUARDED_BY(mutex_) = 0;  // of the interrupted work that began last
  Time turn_until_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
