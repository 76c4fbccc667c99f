// ArchivedLog: the files of an archive (archive_folder.h) as an EventLog that can only be read, without a key.
//
// An archive may begin at any record, and may have gaps. Its snapshots are the states in its files. Each read verifies
// the whole file. Threads: any. Errors: not_found: the record is not in the archive; fault, naming the file.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/store/archive/archive_file.h"
#include "events/store/memory_log.h"

namespace skein {

// What it does not override is as in an empty log.
class ArchivedLog final : public MemoryLog {
 public:
  struct File {
    std::string path;
    LogArchiveHeader header;
  };
  // Records without a gap.
  struct Run {
    LogPosition before, last;
  };

  // `folder`: that of the setting log.archive, or that of one cluster in it. Reads the headers of all files.
  // Refused: it has no files, those of several clusters, or two files that contradict each other.
  static Result<std::shared_ptr<const ArchivedLog>> open(const std::string& folder);
  explicit ArchivedLog(std::vector<File> files) : files_{std::move(files)} {}

  const std::vector<File>& files() const { return files_; }  // in order; at least one
  std::vector<Run> runs() const;
  const std::string& cluster_id() const { return files_.front().header.cluster_id; }
  Result<LogArchiveContent> load(const File& file, LogIndex from = {},
                                 std::uint64_t count = kLogArchiveRecordsMax) const;

  // Verifies all files, and returns the root of the log's tree at each of `sizes` that ends with one of its records.
  // `verified` is called after each file.
  Result<std::map<std::uint64_t, Digest>> verify_all(const std::set<std::uint64_t>& sizes,
                                                     const std::function<void()>& verified) const;

  LogIndex first() const override { return next(base().index); }
  LogIndex last() const override { return files_.back().header.last.index; }
  LogPosition base() const override { return files_.front().header.before; }
  Result<std::vector<RecordPtr>> read(LogIndex from, ReadBounds bounds) const override;
  Result<LogIndex> index_at(std::int64_t at_ns) const override;
  // Refused if no state is stored from which the records lead to `index`.
  Result<std::shared_ptr<const Snapshot>> snapshot_before(LogIndex index) const override;
  Result<std::vector<LogIndex>> snapshots() const override;

  Refusal missing(LogIndex index) const;  // says which records the archive has around this one

 private:
  std::vector<File>::const_iterator file_from(LogIndex index) const;  // the first that does not end before it

  const std::vector<File> files_;
};

// The state of a file that has one.
Result<std::shared_ptr<const Snapshot>> state_in(const ArchivedLog::File& file, const LogArchiveContent& content);

}  // namespace skein
