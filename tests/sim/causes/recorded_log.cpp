#include "tests/sim/causes/recorded_log.h"

#include <algorithm>
#include <span>
#include <utility>

namespace skein::sim {
namespace {

constexpr std::uint64_t kSnapshotEvery = 64;

Refusal was_dropped() { return {Errc::not_found, "older records were dropped"}; }

class RecordedTail final : public LogTail {
 public:
  explicit RecordedTail(Result<std::span<const RecordPtr>> rest) : rest_{std::move(rest)} {}
  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds) override {
    if (!rest_) return rest_.refusal();
    const auto batch = rest_->first(std::min<std::size_t>(rest_->size(), kSnapshotEvery));
    *rest_ = rest_->subspan(batch.size());
    return std::vector<RecordPtr>{batch.begin(), batch.end()};
  }

 private:
  Result<std::span<const RecordPtr>> rest_;
};

}  // namespace

void RecordedLog::append(RecordPtr record) {
  view_.apply(*record);
  records_.push_back(std::move(record));
  if (records_.size() % kSnapshotEvery == 0) snapshots_.push_back(view_.to_snapshot());
}

void RecordedLog::drop(std::uint64_t last) {
  auto record = std::make_shared<Record>(*records_.back());
  record->set_index(record->index() + 1);
  record->clear_origin();
  record->clear_events();
  Event& event = *record->add_events();
  event.set_id(view_.cluster()->id());
  event.mutable_records_dropped()->set_last_index(last);
  append(std::move(record));
  dropped_ = last;
}

Result<void> RecordedLog::read_at(Moment moment, const std::function<void(const View&)>& reader) {
  const std::uint64_t index = std::get<LogIndex>(moment).value();
  if (index < dropped_) return was_dropped();
  if (index == 0 || index > records_.size()) return invalid("the log has no such index");
  if (past_.index().value() > index || past_.index().value() + kSnapshotEvery < index)
    past_ = index < kSnapshotEvery ? View{} : View::from_snapshot(snapshots_[index / kSnapshotEvery - 1]);
  while (past_.index().value() < index) past_.apply(*records_[past_.index().value()]);
  reader(past_);
  return {};
}

std::unique_ptr<LogTail> RecordedLog::tail(LogIndex from) {
  if (from.value() != 0 && from.value() <= dropped_) return std::make_unique<RecordedTail>(was_dropped());
  const std::size_t skipped = std::min<std::size_t>(std::max(from.value(), dropped_ + 1) - 1, records_.size());
  return std::make_unique<RecordedTail>(std::span<const RecordPtr>{records_}.subspan(skipped));
}

Result<RecordPtr> RecordedLog::record(LogIndex index) {
  if (index.value() <= dropped_ || index.value() > records_.size()) return was_dropped();
  return records_[index.value() - 1];
}

}  // namespace skein::sim
