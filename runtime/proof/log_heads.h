// LogHeads: signs heads of a manager's log, collects signatures of the other managers, and makes claims
// (docs/dev/design/proofs.md).
//
// A head is valid when a majority of the voting managers has signed it. Before signing, each manager compares the head
// with its own log, and its log with the last head that it signed. The leader makes a head every `interval` if the log
// has grown; any manager makes one on request. If parts of the tree are missing (the log is from an older release), a
// thread computes them at the lowest priority; until then nothing is signed. Exists while this node is a manager.
// Threads: any, and two pools of its own. Errors: as LogAudit and HeadCosigner.
#pragma once
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "actors/ports/log_audit.h"
#include "events/base/clock.h"
#include "events/proof/checkpoint.h"
#include "events/proof/signed_note.h"
#include "events/store/journaled_log.h"
#include "events/store/lmdb/record_tree.h"
#include "runtime/identity/node_identity.h"
#include "runtime/proof/head_memory.h"
#include "runtime/proof/head_sender.h"
#include "runtime/system/gate.h"
#include "runtime/system/mutex.h"
#include "runtime/system/published.h"
#include "runtime/system/watched.h"
#include "runtime/system/work_pool.h"
#include "runtime/wire/heads/head_cosigner.h"

namespace skein {

struct LogCheckOrder;

struct HeadSettings {
  std::chrono::seconds interval{3600};         // 0: only on request
  std::string file;                            // each signed head is appended to it; empty: none
  std::vector<std::string> urls = {};          // each signed head is sent to them (head_sender.h)
  std::vector<std::string> witness_keys = {};  // as text; signatures by these keys become a part of the head
};

class LogHeads final : public LogAudit, public HeadCosigner {
 public:
  struct Parts {
    std::shared_ptr<JournaledLog> log;
    std::shared_ptr<SegmentStore> segments;  // null: the tree is computed again after each start
    std::string directory;                   // contains `log` and the file of signed heads
    DataKey key;                             // of the log; this manager's signing key is derived from it
    std::string cluster_id, node_id;
    std::function<std::shared_ptr<Gateway>()> gateway;
    std::function<std::shared_ptr<const Credentials>()> credentials;
    const Clock& clock;
    HeadSettings settings;
  };
  explicit LogHeads(Parts parts);
  ~LogHeads() override { stop(); }
  void begin();  // call it when the gateway exists
  void stop();   // waits for calls in progress, some seconds at most

  Result<SignedLogHead> sign_head() override;
  Result<SignedLogHead> last_head() override;
  Result<VerifiedLog> verify(bool deep, const LogWatch& watch) override;
  Result<std::uint64_t> repair(const LogWatch& watch) override;
  Result<Claim> prove(const std::vector<LogIndex>& records, const std::vector<std::uint64_t>& older) override;
  Result<Claim> prove_by_last_head(const std::vector<LogIndex>& records) override;
  Result<wire::Cosignature> cosign(const std::string& text) override;
  Result<HistoryPiece> copy(LogIndex upto) override;
  std::vector<std::uint64_t> signed_sizes();  // of all heads that this manager has signed or confirmed

 private:
  struct Made {
    TreeHead head;
    SignedLogHead signed_head;
  };

  // Published by the background jobs, and by stop() after the last of them.
  struct Progress {
    bool stopped = false;
    bool has_tree = false;
    std::string witnessed = {};         // the newest head that witnesses have signed, as a note with only their lines
    std::uint64_t witnesses_asked = 0;  // size of the newest head that was sent to them
  };

  std::shared_ptr<Gateway> running_gateway() const { return gate_.is_closed() ? nullptr : parts_.gateway(); }
  void run();
  void send_out();
  void keep_witnessed(const Made& made, const std::string& lines);
  void add_witnessed(Made& made, std::chrono::seconds wait_at_most);
  Result<void> make_tree(Gateway& gateway);
  Result<void> wait_for_tree(std::chrono::seconds at_most);
  Result<VerifiedLog> verify_once(bool deep, const LogWatch& watch);
  Result<void> check_unread(LogIndex last);
  LogCheckOrder check_of(LogIndex first, LogIndex last) const;
  LogWatch until_stopped(const LogWatch& watch) const;
  void look();
  Result<Made> make();
  Result<Made> last_made();
  Result<Made> make_in_turn();
  Result<Made> last_made_in_turn();
  Result<void> gather(const std::string& text, const Gateway& gateway, Made& made) const;
  Result<wire::Cosignature> ask(const ManagerSeen& manager, const std::string& text) const;
  Result<void> check_memory(LogIndex committed) REQUIRES(memory_mutex_);
  Result<HistoryPiece> copy_from_others(const Gateway& gateway, LogIndex upto) const;
  Result<Claim> claim_by(const Made& made, const std::vector<LogIndex>& records,
                         const std::vector<std::uint64_t>& older);
  Result<ProvenRecord> prove_record(LogIndex index, std::uint64_t size);
  Result<std::string> digest_before(LogIndex index) const;
  std::string cosignature(const std::string& text) const;

  const Parts parts_;
  const std::string origin_;
  const NoteSigner signer_;
  RecordTree tree_;
  Gate gate_;  // each call from outside holds a pass

  Mutex memory_mutex_;  // held during I/O, but never while another manager is asked
  std::optional<HeadMemory> memory_ GUARDED_BY(memory_mutex_);
  bool checked_ GUARDED_BY(memory_mutex_) = false;  // the newest records can be read

  // Used by jobs of maker_ only.
  std::optional<Made> last_;  // the newest head for which enough managers' signatures are here
  Published<Made> to_send_;   // the newest head that was made here; background_ reads it
  // Used by jobs of background_ only.
  std::shared_ptr<const Made> sent_;  // all receivers have accepted it
  std::chrono::steady_clock::time_point head_due_;
  std::atomic<bool> is_send_posted_{false};  // any thread: one job sends the newest of many heads
  HeadSender sender_;
  Watched<Progress> progress_;

  WorkPool maker_{1};  // one head at a time
  WorkPool background_{1};
};

}  // namespace skein
