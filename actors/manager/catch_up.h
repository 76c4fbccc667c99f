// Catching up: how a manager that lacks much of the log is useful at once and has all of it a little later.
//
//   leader                                         who is new, or was away for long
//   Raft: this peer needs a snapshot
//   SnapshotOffer        ---------------------->
//                       <----------------------    SnapshotAsk: bytes from an offset; then the payloads it refers to
//   SnapshotPart         ---------------------->   ... complete, its digest is right, saved: the log begins anew there
//                       <----------------------    SnapshotDone; what came since follows as ordinary appends
//   any manager
//                       <----------------------    HistoryAsk: the records that end where the log begins
//   HistoryPart          ---------------------->   chained to what is there, put before it, until the oldest
//                                                record that is kept; then the state there (beginning_transfer.h)
//
// The messages travel as Raft's do, may be lost, and are never seen by Raft. Whoever lacks something asks, again if
// need be, and has one question under way, so a transfer never crowds out appends. Nothing half done survives a crash:
// a snapshot counts when it is complete, old records with each part.
//
// These classes are the log actor's (log_actor.h) and run on its thread; what takes long runs beside the appends.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/manager/beginning_transfer.h"
#include "actors/manager/payload_repair.h"
#include "actors/manager/request_timer.h"
#include "events/proto/raft.pb.h"
#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

// A snapshot with all that belongs to it, saved and verified.
struct Restored {
  LogPosition at;
  std::vector<RaftPeer> managers;
  std::vector<Payload> payloads;
  std::shared_ptr<View> view;
  std::function<void()> durable;  // to be called once the log goes on from there, or needs no snapshot
};

class CatchUpHost {
 public:
  using Then = std::function<void()>;
  virtual ~CatchUpHost() = default;
  virtual void send(const std::string& to, RaftMessage body) = 0;
  // Runs `work` on the disk's second thread, then what it returned on the log actor's.
  virtual void beside(std::function<Then(EventLog&)> work) = 0;
  // Runs `plan` on the view actor, and the work that it returns on a thread of the disk (log_disk.h). Between appends,
  // that work follows the erasures of all records that the View has folded, and precedes later ones.
  enum class Lane : unsigned char { beside, between_appends };
  using PlanWork = std::function<std::function<Then(EventLog&)>(const View&)>;
  virtual void with_view(Lane lane, PlanWork plan) = 0;
  virtual void report_lost_payloads(const std::string& owners) = 0;  // empty: none are lost
  virtual void note_repaired_payloads() = 0;
  virtual void report_snapshot(const std::string& peer, std::optional<LogIndex> index) = 0;
  virtual bool may_omit_payload(const Refusal& why) = 0;  // see payload_attacher.h
  virtual void restore(Restored restored) = 0;
};

// The leader's end: hands its newest snapshot to those who need it.
class SnapshotSender {
 public:
  explicit SnapshotSender(CatchUpHost& host) : host_{host} {}
  void wanted_by(const std::string& peer);
  void asked(const std::string& peer, const SnapshotAsk& ask);
  void done(const std::string& peer, const SnapshotDone& done);
  void tick();

 private:
  struct PreparedSnapshot {
    LogIndex index;
    std::string bytes, digest;
  };
  static std::shared_ptr<const PreparedSnapshot> load(const EventLog& log);
  void loaded(std::shared_ptr<const PreparedSnapshot> prepared);
  void offer(const std::string& peer);
  void give_payloads(const std::string& peer, const SnapshotAsk& ask);
  void finish(const std::string& peer, std::optional<LogIndex> index);

  CatchUpHost& host_;
  bool loading_ = false;
  std::shared_ptr<const PreparedSnapshot> prepared_;  // while somebody takes from it
  std::map<std::string, unsigned> takers_;            // ticks since they were heard of
};

// A snapshot on its way here.
struct Taking {
  std::string from;
  SnapshotOffer offer;
  std::string bytes;
  std::shared_ptr<const Snapshot> snapshot;  // once complete
  std::vector<std::string> wanted;           // payloads, by digest
  std::size_t looked_up = 0;                 // of those
  std::vector<Payload> payloads;
  RequestTimer timer = {};
  bool busy = false;  // something runs beside
};

// The other end.
class SnapshotReceiver {
 public:
  explicit SnapshotReceiver(CatchUpHost& host) : host_{host} {}
  void offered(const std::string& by, const SnapshotOffer& offer);
  void part(const std::string& by, const SnapshotPart& part);
  void tick();

 private:
  void ask();
  void open();
  void opened(std::shared_ptr<const Snapshot> snapshot, std::vector<std::string> wanted);
  void take_payloads(const SnapshotPart& part);
  void install();
  void installed(std::shared_ptr<View> view);  // nullptr: it could not be saved
  bool still_taking(std::uint64_t number);     // after something ran beside

  CatchUpHost& host_;
  std::optional<Taking> taking_;
  std::uint64_t taken_ = 0;  // how many were begun
};

// Both ends of the old records' way.
class HistoryFiller {
 public:
  HistoryFiller(CatchUpHost& host, const EventLog& log) : host_{host}, log_{log} {}
  void asked(const std::string& by, const HistoryAsk& ask);
  void part(const HistoryPart& part);
  void tick(const std::vector<std::string>& others);  // the other managers
  void set_dropped(LogIndex last);                    // the records up to it are neither asked for nor handed out
  // Older records are missing here, and somebody may still have them.
  bool filling() const { return lacks_records() && pause_ticks_ == 0; }

 private:
  bool lacks_records() const { return log_.base().index > dropped_; }
  void ask();
  void filled(const Result<void>& outcome);

  CatchUpHost& host_;
  const EventLog& log_;
  LogIndex dropped_;
  std::size_t next_ = 0;  // who is asked, until it fails to supply a part
  bool asked_ = false;    // a question is under way
  bool busy_ = false;     // an answer is being written
  bool has_looked_for_beginning_ = false;
  RequestTimer timer_;        // of the question
  std::size_t in_vain_ = 0;   // answers without records, one after another
  unsigned pause_ticks_ = 0;  // nobody has them: no hurry
  std::vector<std::string> others_;
};

// All of them, for the log actor.
class CatchUp {
 public:
  CatchUp(CatchUpHost& host, const EventLog& log)
      : sender_{host}, receiver_{host}, filler_{host, log}, beginning_{host}, repair_{host} {}
  PayloadRepair& repair() { return repair_; }
  void wanted_by(const std::string& peer) { sender_.wanted_by(peer); }
  // True: the message was for these and not for Raft. `leader`: as Raft knows it.
  bool take(const RaftMessage& message, const std::string& leader);
  void tick(const std::vector<std::string>& others);
  void log_begins(const DroppedRecords& dropped, bool lacks_state);
  bool filling() const { return filler_.filling() || beginning_.fetching(); }

 private:
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  HistoryFiller filler_;
  BeginningTransfer beginning_;
  PayloadRepair repair_;
};

}  // namespace skein
