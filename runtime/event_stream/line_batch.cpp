#include "runtime/event_stream/line_batch.h"

#include <fmt/format.h>

#include "runtime/event_stream/log_line.h"

namespace skein {

LineBatch::LineBatch(const std::vector<RecordPtr>& records, std::string source)
    : source_{std::move(source)},
      first_{records.front()->index()},
      next_{skein::next(LogIndex{records.back()->index()})} {
  for (const RecordPtr& record : records) {
    entries_.emplace_back().record = record;
    bytes_ += record->ByteSizeLong();
  }
}

const Record& LineBatch::record(LogIndex index) const { return *entries_[index.value() - first_.value()].record; }

std::string LineBatch::framed(const Entry& entry, int event, const std::string& line, LineFormat format) const {
  if (format == LineFormat::json) return line + "\n";
  if (format == LineFormat::cloud_events) return cloud_event(*entry.record, event, line, source_) + "\n";
  const EventPosition behind{entry.record->index(), static_cast<std::uint32_t>(event + 1)};
  return fmt::format("id: {}\ndata: {}\n\n", to_text(behind), line);
}

const std::vector<std::string>& LineBatch::lines_of(Entry& entry, LineFormat format) const {
  Lines& lines = entry.lines.at(static_cast<std::size_t>(format));
  std::call_once(lines.once, [&] {
    for (int i = 0; i < entry.record->events_size(); ++i)
      lines.of.push_back(framed(entry, i, log_line(*entry.record, i), format));
  });
  return lines.of;
}

const std::string& LineBatch::line(LogIndex index, int event, LineFormat format) const {
  return lines_of(entries_[index.value() - first_.value()], format)[static_cast<std::size_t>(event)];
}

LineBatch::Chosen& LineBatch::chosen(RecordFilter& filter, LineFormat format) const {
  const MutexLock lock{mutex_};
  return chosen_[{filter.text(), format}];
}

const std::string& LineBatch::lines(RecordFilter& filter, LineFormat format) const {
  Chosen& lines = chosen(filter, format);
  std::call_once(lines.once, [&] {
    for (Entry& entry : entries_)
      for (const int event : filter.events_of(*entry.record))
        lines.text += lines_of(entry, format)[static_cast<std::size_t>(event)];
  });
  return lines.text;
}

}  // namespace skein
