// AccessLog: takes note of who did what on this node, and brings it into the log by way of the leader.
//
// note() only puts it into a queue. A thread sends what has gathered, one caller's accesses at a time, and sends the
// same report again until the log has it. Outside of a swarm each access is a line of the daemon's log instead. So is
// what could not be sent when the daemon stops.
// Changes, reads, refusals and strangers each have a budget of their own, so that nobody displaces the record of a
// change by asking for something else. Beyond it, and beyond kWaitingMax that wait for a leader, accesses are counted
// and not kept: the log says how many.
// Threads: any.
#pragma once
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "actors/plan/node/token_bucket.h"
#include "actors/ports/access_feed.h"
#include "actors/ports/gateway.h"

namespace skein {

enum class AccessLevel : unsigned char { off, changes, all };
AccessLevel access_level(const std::string& word);  // "off", "changes" or "all"

enum class AccessKind : unsigned char { change, read };

class AccessLog final : public AccessFeed {
 public:
  static constexpr std::int64_t kBurst = 1000, kPerSecond = 50, kRefusalsPerSecond = 10;
  static constexpr std::int64_t kStrangersBurst = 100, kStrangerEverySeconds = 10;
  static constexpr std::size_t kWaitingMax = 10'000;

  explicit AccessLog(const Clock& clock);
  ~AccessLog() override;
  AccessLog(const AccessLog&) = delete;
  AccessLog& operator=(const AccessLog&) = delete;

  void set_level(AccessLevel level) { level_ = level; }  // `off`: nothing is noted
  AccessLevel level() const { return level_; }

  void note(const Caller& caller, NodeAccess access, AccessKind kind = AccessKind::change);
  // A client that was refused and is known only by its address. Once a minute for each address and action; nothing
  // that the client has sent is kept.
  void note_stranger(const std::string& address, NodeAccess access);
  void stop();  // what is left is written to the daemon's log

  // The reader that has this token. Refused (unauthenticated): nobody has it, or it has expired.
  Result<std::string> reader_of(const std::string& token) const;

  void report_to(Send send) override;
  void session_opened() override;
  void logged(const std::string& report_id) override;
  void tokens_are(std::vector<AccessToken> tokens) override;

 private:
  struct Noted {
    Caller caller;
    NodeAccess access;
  };
  void run();
  void write_down(std::unique_lock<std::mutex>& lock);
  void send_some(std::unique_lock<std::mutex>& lock);
  std::shared_ptr<const wire::AccessReport> next_report();  // REQUIRES the lock, as the next
  void count_dropped();
  bool enqueue(const Caller& caller, NodeAccess access, plan::TokenBucket& budget);
  std::int64_t next_time_ns();

  const Clock& clock_;
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  Send send_;                                         // empty: in no swarm
  std::mutex sending_;                                // held while send_ runs
  std::deque<Noted> waiting_;                         // oldest first
  std::shared_ptr<const wire::AccessReport> report_;  // under way; null: none is
  AccessesDropped dropped_;                           // not told yet
  std::uint64_t reports_ = 0;
  std::int64_t last_ns_ = 0;  // when the newest access was
  bool answered_ = false, again_ = false, stopping_ = false;
  std::atomic<AccessLevel> level_{AccessLevel::changes};
  plan::TokenBucket changes_{kBurst, 1'000'000'000 / kPerSecond}, reads_{changes_};
  plan::TokenBucket refusals_{kBurst, 1'000'000'000 / kRefusalsPerSecond};
  plan::TokenBucket strangers_{kStrangersBurst, 1'000'000'000 * kStrangerEverySeconds};
  std::map<std::string, std::int64_t> strangers_noted_;  // when, in steady ns, by action and address
  std::uint64_t strangers_dropped_ = 0;                  // since the last one that was noted
  std::vector<AccessToken> tokens_;
  std::thread thread_;
};

// "action=... name=...": for lines of the daemon's log.
std::string access_text(const Caller& caller, const NodeAccess& access);

}  // namespace skein
