// Gateway: how threads outside the actor system (engine API, control socket) use the cluster. A port: no CAF here.
//
// Blocking calls for foreign threads; never call one from an actor. Every call may be made from any thread at once.
// A Gateway exists while this node is a manager of a swarm.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/ports/log_watch.h"
#include "actors/ports/remote_logs.h"
#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/commands.pb.h"
#include "events/proto/record.pb.h"
#include "events/store/event_log.h"
#include "events/views/terms.h"
#include "events/views/view.h"

namespace skein {

// Who asks, and with what: becomes the record's origin.
struct Caller {
  std::string principal;       // "alice (uid 1000)"
  std::string via;             // "docker/28.2.2", "skein/0.1.0"
  std::string reason = {};     // or a ticket; as typed, bounded
  std::string acting_as = {};  // whose rights were used, if others than the principal's: "root (uid 0)"
  std::string node_id = {};    // the manager that forwarded the command, by its certificate; empty: this one has it
};

// A moment of the past: a log index or a time.
using Moment = std::variant<LogIndex, WallTime>;

struct LogRange {
  LogIndex first, last;
  bool operator==(const LogRange&) const = default;
};
inline constexpr LogIndex kOpenEnd{std::numeric_limits<std::uint64_t>::max()};

// Reads the log in order, waiting at its end. One thread at a time. Holds no resources between calls.
class LogTail {
 public:
  virtual ~LogTail() = default;
  // The next committed records, at most a bounded batch; empty when `wait` passed without one. Errc::fault: the log
  // cannot be read at an index, which the text names.
  virtual Result<std::vector<RecordPtr>> next(std::chrono::milliseconds wait) = 0;
};

struct ReplayReport {
  std::uint64_t records = 0;
  std::uint64_t events = 0;
  double seconds = 0;
  std::string replayed_digest;  // state digest after replaying everything up to `index`
  std::string live_digest;      // the live View's at the same index
  LogIndex index;
};

// One manager, as the one that leads sees it.
struct ManagerSeen {
  std::string node_id;
  std::string addr;  // host:port of its wire
  bool leader = false;
  bool reachable = false;
  std::string trouble = {};  // why it cannot take part, in its own words; empty: it can, or nobody knows
  bool operator==(const ManagerSeen&) const = default;
};

// Docker's words for a swarm without a quorum; Errc::unavailable.
inline constexpr const char* kNoLeader =
    "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the "
    "managers are online.";

class Gateway {
 public:
  virtual ~Gateway() = default;

  // Decides, commits, folds: when this returns an accepted outcome, read() already shows it. A refusal is an Outcome
  // with its code and text. Repeating a command id returns the first outcome. On any manager: the one that leads gets
  // it, also if the lead changes meanwhile. Without a leader: unavailable, kNoLeader.
  virtual Outcome submit(Command command, const Caller& caller) = 0;
  // The same without waiting: `reply` is called once, from any thread, and must not block.
  virtual void submit_then(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) {
    reply(submit(std::move(command), caller));
  }

  // Once it returns, read() shows all that was acknowledged to anybody, anywhere, before it was called. Once a request
  // is enough. Refused: unavailable, kNoLeader.
  virtual Result<void> barrier() = 0;

  // Runs `reader` against the live View, at least as new as any outcome returned before. Keep it short: it runs on
  // the view actor's time. Take shared_ptrs out, do the work afterwards.
  virtual void read(const std::function<void(const View&)>& reader) = 0;
  // The same against the View as it was. Refused: before the beginning, in the future, log unreadable.
  virtual Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) = 0;

  // Quicker, for a reader of specs: tasks, and whatever is folded from their events, are missing or outdated.
  virtual Result<void> read_specs_at(Moment moment, const std::function<void(const View&)>& reader) {
    return read_at(moment, reader);
  }

  // The oldest record that the cluster keeps. Calls that name an older one, or its time, are refused as not_found.
  virtual LogIndex first_index() {
    LogIndex dropped;
    read([&](const View& view) { dropped = LogIndex{view.cluster() ? view.cluster()->dropped().last_index() : 0}; });
    return next(dropped);
  }
  virtual LogStatus log_status() { return {}; }

  // `from` 0, here and in where(): the oldest record.
  virtual std::unique_ptr<LogTail> tail(LogIndex from) = 0;
  // The parts of the log, from `from` on, outside of which no record matches; in order, apart from each other. The last
  // one is open: it ends with the log, however far that grows.
  virtual Result<std::vector<LogRange>> where(const TermQuery& /*query*/, LogIndex from) {
    return std::vector<LogRange>{{from, kOpenEnd}};
  }
  virtual Result<RecordPtr> record(LogIndex index) = 0;
  // The first record on this manager whose time is `time` or later; if there is none, the index after the last record.
  virtual Result<LogIndex> first_since(WallTime time) {
    std::uint64_t low = 1, high = 1;
    read([&](const View& view) { high += view.index().value(); });
    while (low < high) {
      const std::uint64_t middle = low + (high - low) / 2;
      const auto found = record(LogIndex{middle});
      if (!found && found.refusal().code != Errc::not_found) return found.refusal();
      if (!found || WallTime{(*found)->at_ns()} < time)  // missing records are older than this manager's log
        low = middle + 1;
      else
        high = middle;
    }
    return LogIndex{low};
  }
  // The payload an event refers to (join tokens, config data ...). The caller keeps secrets secret.
  virtual Result<std::string> payload(const std::string& digest) = 0;

  // The chain from first to last: the number of records verified, or the first index that is not intact.
  virtual Result<std::uint64_t> verify(const LogWatch& watch) = 0;
  virtual Result<ReplayReport> replay(const LogWatch& watch) = 0;

  // Lines that containers on another node have written. `order` needs no id.
  virtual std::unique_ptr<LogInflow> read_logs(wire::LogOrder order) = 0;

  virtual std::string node_id() const = 0;
  virtual std::string leader_id() const = 0;  // empty: nobody leads, or this manager does not know who
  // The time that the managers agree on; nullopt: use the clock of this machine.
  virtual std::optional<WallTime> cluster_time() const { return std::nullopt; }
  virtual std::vector<ManagerSeen> managers() const = 0;  // those that vote
  bool is_leader() const { return leader_id() == node_id(); }
};

}  // namespace skein
