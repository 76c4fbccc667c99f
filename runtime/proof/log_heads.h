// LogHeads: signs heads of a manager's log, collects signatures of the other managers, and makes claims
// (docs/dev/design/proofs.md).
//
// A head is valid when a majority of the voting managers has signed it. Before signing, each manager compares the head
// with its own log, and its log with the last head that it signed. The leader makes a head every `interval` if the log
// has grown; any manager makes one on request. If parts of the tree are missing (the log is from an older release), a
// thread computes them at the lowest priority; until then nothing is signed. Exists while this node is a manager.
// Threads: any; one of its own, from begin() to stop(). Errors: as LogAudit and HeadCosigner.
#pragma once
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <thread>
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

 private:
  struct Made {
    TreeHead head;
    SignedLogHead signed_head;
  };

  void run();
  void send_out();
  void keep_witnessed(const Made& made, const std::string& lines);
  void add_witnessed(Made& made, std::chrono::seconds wait_at_most);
  Result<void> make_tree(Gateway& gateway);
  Result<void> wait_for_tree(std::chrono::seconds at_most);
  Result<void> check_unread(LogIndex last);
  LogCheckOrder check_of(LogIndex first, LogIndex last) const;
  LogWatch until_stopped(const LogWatch& watch) const;
  void look();
  Result<Made> make();
  Result<Made> last_made();
  Result<void> gather(const std::string& text, const Gateway& gateway, Made& made) const;
  Result<wire::Cosignature> ask(const ManagerSeen& manager, const std::string& text) const;
  Result<void> check_memory(LogIndex committed);  // REQUIRES memory_mutex_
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
  std::mutex making_;         // serialises make() and last_made(); lock it before memory_mutex_
  std::optional<Made> last_;  // guarded by making_: the newest head for which enough managers' signatures are here

  std::mutex memory_mutex_;  // guards what follows
  std::optional<HeadMemory> memory_;

  std::atomic<bool> stopped_ = false;
  std::shared_mutex calls_;      // held shared during each call from outside
  std::mutex mutex_;             // for wake_
  bool has_tree_ = false;        // guarded by mutex_
  bool has_new_head_ = false;    // likewise
  std::optional<Made> to_send_;  // likewise: the newest head, until all receivers have accepted it
  std::string witnessed_;  // likewise: the newest head that witnesses have signed, as a note with only their lines
  std::uint64_t witnesses_asked_ = 0;  // likewise: size of the newest head that was sent to them
  HeadSender sender_;                  // used by thread_ only
  std::mutex checking_;
  bool checked_ = false;  // guarded by checking_: the newest records can be read
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace skein
