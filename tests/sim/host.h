// Host: one simulated manager. The Raft that ships, the loop that drives it (as actors/manager/log_actor does), a disk
// that fails (FaultyLog), and the Registers that are folded from what Raft hands out.
//
// The disk outlives the process: kill() and start(). One group is at the disk at a time, for as long as whoever owns
// the Host wants: write() carries it out. Nothing here knows time, chance or the network; every call is followed by
// pump().
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/raft/raft.h"
#include "tests/sim/registers.h"
#include "tests/support/faulty_log/faulty_log.h"

namespace skein::sim {

// To a client. No `seen`: the outcome is unknown, and to ask again with the same number is safe.
struct Answer {
  std::uint64_t command = 0;
  std::optional<std::uint64_t> seen;
};

// A snapshot: the state at one place of the log, and who took part then.
struct Picture {
  LogPosition end;
  raft::Membership peers;
  Registers registers;
};
using PicturePtr = std::shared_ptr<const Picture>;

struct Output {
  std::vector<raft::Message> letters;
  std::vector<Answer> answers;
  std::vector<std::string> pictures_wanted;  // by whom
  std::vector<RecordPtr> committed;
  bool elected = false;
  std::optional<Refusal> fault;  // the log cannot be read back: the process must end
};

class Host {
 public:
  Host(raft::Config config, std::uint64_t seed);

  // Refused: the end of the log is damaged. It must not run.
  Result<void> start();
  // The same, as the only voter whatever the log says: --force-new-cluster.
  Result<void> start_alone();
  // What becomes of a manager that such a cluster has left behind: another log, which knows that cluster's term.
  // REQUIRES !up()
  std::unique_ptr<Host> with_empty_log(Term term, std::uint64_t seed) const;
  // What becomes of the group at the disk when the process dies: nothing of it; all of it, but nobody heard; half of
  // it, the last record torn.
  enum class Fate : unsigned char { lost, unheard, torn };
  void kill(Fate fate);
  bool up() const { return raft_.has_value(); }
  bool writing() const { return group_.has_value(); }
  std::size_t records_at_disk() const { return group_ ? group_->group.records.size() : 0; }
  std::size_t changes_at_disk() const;  // of those, clients'

  void tick(std::int64_t now_ns) { raft_->tick(now_ns); }
  Result<void> receive(raft::Message message) { return raft_->step(std::move(message)); }
  // False: not here, not now; nothing was done.
  bool change(std::uint64_t command, const std::string& key);
  bool read(std::uint64_t command, const std::string& key);
  // Refused: no room (exhausted; to be tried again), or an error of the disk: the process must end.
  Result<void> write(Output& out);
  Output pump();

  PicturePtr take_picture();                                   // nullptr: not now
  std::optional<LogIndex> install(const PicturePtr& picture);  // where the log can go on from; nullopt: not now
  bool compact(LogIndex first);                                // forgets the records before `first`

  raft::Raft& raft() { return *raft_; }
  const raft::Raft& raft() const { return *raft_; }
  FaultyLog& disk() { return disk_; }
  const Registers& registers() const { return registers_; }

 private:
  struct Asked {  // a command's record, not committed yet
    Term term;
    std::uint64_t command = 0;
  };
  struct Reading {
    std::uint64_t command = 0;
    std::string key;
  };
  void hand_out(const std::vector<RecordPtr>& records, Output& out);
  void answer_reads(Output& out);
  void follow_role(const raft::SoftState& soft, Output& out);
  void lose_asked(Output& out);

  raft::Config config_;
  SeededRng rng_;
  FaultyLog disk_;
  raft::StoredLog reader_{disk_};
  std::vector<PicturePtr> pictures_;  // on the disk as well

  std::optional<raft::Raft> raft_;  // and what follows: the process
  std::optional<raft::Ready> group_;
  Registers registers_;
  Term leading_;
  bool disk_full_ = false;
  std::map<LogIndex, Asked> asked_;
  std::map<std::uint64_t, Reading> barriers_;     // by context
  std::multimap<LogIndex, Reading> when_folded_;  // barriers that were answered
  std::uint64_t contexts_ = 0;                    // never used twice, not even after a restart
};

}  // namespace skein::sim
