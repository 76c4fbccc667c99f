// AuditedManager: the log of a cluster with one manager, on disk, and the LogHeads over it.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/proof/log_heads.h"
#include "tests/support/scratch_directory.h"

namespace skein {

// A history that folds, chained; the same each time.
std::vector<RecordPtr> make_history(std::size_t records);
// The same records with digests that fit, as somebody makes them who has the data key.
std::vector<RecordPtr> chained_anew(const std::vector<RecordPtr>& records);

class AuditedManager {
 public:
  explicit AuditedManager(const std::vector<RecordPtr>& records);
  ~AuditedManager() { close(); }

  void open();   // the log and its LogHeads
  void close();  // both; all that was appended is in the database then
  // Another log takes the place of the one that is there, sealed with the same key. `forgets`: the heads that this
  // manager has signed are removed as well.
  void replace_log(const std::vector<RecordPtr>& records, bool forgets);
  void append(const std::vector<RecordPtr>& records);

  LogHeads& heads() { return *heads_; }
  JournaledLog& log() { return *log_; }
  const DataKey& key() const { return key_; }
  std::string directory(const std::string& name = {}) const { return scratch_.path(name); }

 private:
  void write(const std::vector<RecordPtr>& records);

  const ScratchDirectory scratch_;
  const DataKey key_ = DataKey::random();
  std::shared_ptr<JournaledLog> log_;
  std::shared_ptr<Gateway> gateway_;
  std::unique_ptr<LogHeads> heads_;
};

}  // namespace skein
