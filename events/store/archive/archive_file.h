// A file of the log's archive: consecutive records, and sometimes the state before them. Byte layout:
// docs/dev/design/archive.md. Files are kept by others, so version 1 can be read for ever.
//
// A record is stored as the bytes that its digest covers (chain.h): hidden values are left out, and the chain verifies
// without a key. Pure; any thread. Errors: fault: damaged; unimplemented: a newer format.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/store/merkle.h"

namespace skein {

inline constexpr std::size_t kLogArchiveHeaderBytesMax = 4096;
inline constexpr std::uint64_t kLogArchiveRecordsMax = 65'536;  // in one file

struct LogArchiveHeader {
  std::string cluster_id;
  LogPosition before, last;       // of the record before the first one, and of the last one
  RootHasher tree;                // over the records up to `before`
  std::uint64_t state_bytes = 0;  // 0: the file has no state
};

class LogArchiveEncoder {
 public:
  // `state`: a serialised Snapshot at header.before, or empty. It sets header.state_bytes.
  LogArchiveEncoder(const LogArchiveHeader& header, std::string_view state);
  void add(const Record& record);
  std::string finish() &&;

 private:
  void put(std::string_view bytes);
  void end_frame();

  std::string file_;
  std::string frame_;  // not compressed yet
};

struct LogArchiveContent {
  LogArchiveHeader header;
  std::string state;
  Digests leaves;                  // of all records
  std::vector<RecordPtr> records;  // those that were asked for, with their digests
};

// `bytes`: at least the first kLogArchiveHeaderBytesMax of a file.
Result<LogArchiveHeader> decode_log_archive_header(std::string_view bytes);
// Verifies the checksums, and the chain from header.before to header.last. Returns at most `count` records, beginning
// with `from` or the first one.
Result<LogArchiveContent> decode_log_archive(std::string_view bytes, LogIndex from = {},
                                             std::uint64_t count = kLogArchiveRecordsMax);

}  // namespace skein
