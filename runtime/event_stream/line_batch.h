// LineBatch: consecutive records of the log with their lines, in the formats of /skein/v2/log.
//
// Each line is encoded once, when it is first needed: many followers share a batch. Threads: any at once.
#pragma once
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "events/base/ids.h"
#include "events/store/event_log.h"
#include "runtime/history/record_filter.h"
#include "runtime/system/mutex.h"

namespace skein {

enum class LineFormat : unsigned char { json, sse, cloud_events };  // sse: Server-Sent Events with the JSON lines
inline constexpr std::size_t kLineFormats = 3;

class LineBatch {
 public:
  // `records` is not empty and has no gaps. `source`: the source of CloudEvents (log_line.h).
  LineBatch(const std::vector<RecordPtr>& records, std::string source);

  LogIndex first() const { return first_; }
  LogIndex next() const { return next_; }       // index of the record after the last one
  std::size_t bytes() const { return bytes_; }  // size of the records
  const Record& record(LogIndex index) const;   // REQUIRES: the batch contains it
  // The line with the framing of the format. `event`: 0 is the record's first.
  const std::string& line(LogIndex index, int event, LineFormat format) const;
  // Those of all events that pass, concatenated. They are chosen once for each filter. REQUIRES: !filter.needs_seed()
  const std::string& lines(RecordFilter& filter, LineFormat format) const;

 private:
  struct Lines {
    std::once_flag once;
    std::vector<std::string> of;  // one for each event
  };
  struct Entry {
    RecordPtr record;
    std::array<Lines, kLineFormats> lines{};
  };
  struct Chosen {
    std::once_flag once;
    std::string text;
  };
  using Choice = std::pair<std::string, LineFormat>;  // the filter's text
  Chosen& chosen(RecordFilter& filter, LineFormat format) const;
  const std::vector<std::string>& lines_of(Entry& entry, LineFormat format) const;
  std::string framed(const Entry& entry, int event, const std::string& line, LineFormat format) const;

  const std::string source_;
  LogIndex first_, next_;
  std::size_t bytes_ = 0;
  mutable std::deque<Entry> entries_;  // written only under their flags
  mutable Mutex mutex_;
  mutable std::map<Choice, Chosen> chosen_ GUARDED_BY(mutex_);  // the map, not what is in it
};

}  // namespace skein
