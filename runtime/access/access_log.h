// AccessLog: takes note of who did what on this node, and brings it into the log by way of the leader.
//
// note() only puts it into a queue. A job sends what has gathered, one caller's accesses at a time, and sends the
// same report again until the log has it. Outside of a swarm each access is a line of the daemon's log instead. So is
// what could not be sent when the daemon stops.
// Changes, reads, refusals and unauthenticated clients each have a budget of their own, so that nobody displaces the
// record of a change by asking for something else. Beyond it, and beyond kWaitingMax that wait for a leader, accesses
// are counted and not kept: the log says how many.
// Threads: any.
#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "actors/plan/node/token_bucket.h"
#include "actors/ports/access_feed.h"
#include "actors/ports/gateway.h"
#include "runtime/system/gate.h"
#include "runtime/system/mutex.h"
#include "runtime/system/published.h"
#include "runtime/system/work_pool.h"

namespace skein {

enum class AccessLevel : unsigned char { off, changes, all };
AccessLevel access_level(const std::string& word);  // "off", "changes" or "all"

enum class AccessKind : unsigned char { change, read };

class AccessLog final : public AccessFeed {
 public:
  static constexpr std::int64_t kBurst = 1000, kPerSecond = 50, kRefusalsPerSecond = 10;
  static constexpr std::int64_t kUnauthenticatedBurst = 100, kUnauthenticatedEverySeconds = 10;
  static constexpr std::size_t kWaitingMax = 10'000;

  explicit AccessLog(const Clock& clock) : clock_{clock} {}
  ~AccessLog() override { stop(); }
  AccessLog(const AccessLog&) = delete;
  AccessLog& operator=(const AccessLog&) = delete;

  void set_level(AccessLevel level) { level_ = level; }  // `off`: nothing is noted
  AccessLevel level() const { return level_; }

  void note(const Caller& caller, NodeAccess access, AccessKind kind = AccessKind::change);
  // A client that was refused and is known only by its address. Once a minute for each address and action; nothing
  // that the client has sent is kept.
  void note_unauthenticated(const std::string& address, NodeAccess access);
  // A reader of the console, the catalog or the metrics (`action`). Once an hour for each reader and action.
  void note_reader(const Caller& caller, const std::string& action);
  // What a client repeats by itself. Once a minute for each caller, action and object.
  void note_repeated(const Caller& caller, NodeAccess access);
  void stop();  // what is left is written to the daemon's log

  // The entry of this token. Refused (unauthenticated): nobody has it, or it has expired.
  Result<AccessToken> reader_of(const std::string& token) const;

  void report_to(Send send) override;
  void session_opened() override;
  void logged(const std::string& report_id) override;
  void tokens_are(std::vector<AccessToken> tokens) override;

 private:
  struct Noted {
    Caller caller;
    NodeAccess access;
  };
  using SeenAt = std::map<std::string, std::int64_t>;  // steady ns

  void count_dropped() REQUIRES(mutex_);
  bool enqueue(const Caller& caller, NodeAccess access, plan::TokenBucket& budget) REQUIRES(mutex_);
  std::int64_t next_time_ns() REQUIRES(mutex_);
  void schedule() REQUIRES(mutex_);
  void post(WorkPool::Job job, std::chrono::milliseconds delay = {});

  // Jobs of sender_.
  void pass_on();
  void pass_count_on();
  void write_down();
  std::shared_ptr<const wire::AccessReport> next_report();
  void send_report();
  void finish_report();

  const Clock& clock_;
  std::atomic<AccessLevel> level_{AccessLevel::changes};
  Published<std::vector<AccessToken>> tokens_{std::vector<AccessToken>{}};

  Mutex mutex_;
  std::deque<Noted> waiting_ GUARDED_BY(mutex_);  // oldest first
  AccessesDropped dropped_ GUARDED_BY(mutex_);    // not reported yet
  std::int64_t last_ns_ GUARDED_BY(mutex_) = 0;   // when the newest access was
  bool busy_ GUARDED_BY(mutex_) = false;          // pass_on() is posted, or a report is in progress
  bool counting_ GUARDED_BY(mutex_) = false;      // pass_count_on() is posted
  plan::TokenBucket changes_ GUARDED_BY(mutex_){kBurst, 1'000'000'000 / kPerSecond};
  plan::TokenBucket reads_ GUARDED_BY(mutex_){kBurst, 1'000'000'000 / kPerSecond};
  plan::TokenBucket refusals_ GUARDED_BY(mutex_){kBurst, 1'000'000'000 / kRefusalsPerSecond};
  plan::TokenBucket unauthenticated_ GUARDED_BY(mutex_){kUnauthenticatedBurst,
                                                        1'000'000'000 * kUnauthenticatedEverySeconds};
  SeenAt readers_noted_ GUARDED_BY(mutex_);                       // by action and principal
  SeenAt repeated_noted_ GUARDED_BY(mutex_);                      // by action, object and principal
  SeenAt unauthenticated_noted_ GUARDED_BY(mutex_);               // by action and address
  std::uint64_t unauthenticated_dropped_ GUARDED_BY(mutex_) = 0;  // since the last one that was noted

  // Used only by jobs of sender_:
  Send send_;                                         // empty: in no swarm
  std::shared_ptr<const wire::AccessReport> report_;  // in progress; null: none is
  std::uint64_t reports_ = 0, sendings_ = 0;
  bool stopping_ = false;

  Gate posting_;
  WorkPool sender_{1};
};

// "action=... name=...": for lines of the daemon's log.
std::string access_text(const Caller& caller, const NodeAccess& access);

}  // namespace skein
