#include "tools/skein/archive/archive_gateway.h"

#include <algorithm>
#include <utility>

#include "actors/base/commit_signal.h"
#include "actors/manager/past/past_reader.h"
#include "actors/manager/past/time_search.h"
#include "actors/ports/refused_outcome.h"
#include "events/store/history_piece.h"
#include "runtime/system/work_pool.h"

namespace skein::cli {
namespace {

Refusal only_an_archive() { return {Errc::failed_precondition, "this needs a running cluster, not an archive"}; }

class NoLogLines final : public LogInflow {
 public:
  std::shared_ptr<const wire::LogLines> next(std::chrono::milliseconds /*wait*/) override {
    auto lines = std::make_shared<wire::LogLines>();
    lines->set_end(true);
    return lines;
  }
  void on_arrival(std::function<void()> arrived) override { arrived(); }
};

// Takes the rest of a file at once, because each read verifies the whole file.
class ArchiveTail final : public LogTail {
 public:
  ArchiveTail(std::shared_ptr<const ArchivedLog> archive, LogIndex from) : archive_{std::move(archive)}, next_{from} {}
  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds wait) override {
    Result<std::vector<RecordPtr>> records = archive_->read(next_, {.records_max = kSegmentRecords});
    if (records && records->empty()) never_.wait_past({}, wait);
    if (records && !records->empty()) next_ = LogIndex{records->back()->index() + 1};
    return records;
  }

 private:
  const std::shared_ptr<const ArchivedLog> archive_;
  const CommitSignal never_{};  // a follower waits as on an idle log
  LogIndex next_;
};

class ArchiveGateway final : public Gateway {
 public:
  explicit ArchiveGateway(const std::shared_ptr<const ArchivedLog>& archive)
      : archive_{archive}, past_{{archive, nullptr, [last = archive->last()] { return last; }}} {}
  Result<void> fold_to_end() {
    Result<View> view = past_.view_at(archive_->last());
    if (!view) return view.refusal();
    end_ = *std::move(view);
    set_back_ = end_.set_back();
    for (const NodePtr& node : end_.nodes())
      if (node->has_manager())
        managers_.push_back({node->id(), node->manager().addr(), false, node->manager().reachable()});
    return {};
  }

  Result<void> barrier() override { return {}; }
  void read(const std::function<void(const View&)>& reader) override {
    reader_.call([&] { reader(end_); });
  }
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override;
  LogIndex first_index() override { return archive_->first(); }
  LogStatus log_status() override;
  std::unique_ptr<LogTail> tail(LogIndex from) override {
    return std::make_unique<ArchiveTail>(archive_, from == LogIndex{} ? first_index() : from);
  }
  Result<std::vector<LogRange>> where(const TermQuery& /*query*/, LogIndex from) override {
    return std::vector<LogRange>{{from == LogIndex{} ? first_index() : from, kOpenEnd}};
  }
  Result<RecordPtr> record(LogIndex index) override;
  Result<LogIndex> first_since(WallTime time) override;

  Outcome submit(Command command, const Caller& /*caller*/) override {
    return refused(command.id(), only_an_archive());
  }
  Result<std::string> payload(const std::string& /*digest*/) override {
    return Refusal{Errc::not_found, "an archive does not have the content of secrets and configs"};
  }
  Result<std::uint64_t> verify(const LogWatch& /*watch*/) override { return only_an_archive(); }
  Result<ReplayReport> replay(const LogWatch& /*watch*/) override { return only_an_archive(); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder /*order*/) override { return std::make_unique<NoLogLines>(); }
  std::string node_id() const override { return "archive"; }
  std::string leader_id() const override { return {}; }
  std::vector<ManagerSeen> managers() const override { return managers_; }

 private:
  Result<LogIndex> index_of(const Moment& moment) const;

  const std::shared_ptr<const ArchivedLog> archive_;
  PastReader past_;
  View end_;  // after fold_to_end(), used by jobs of reader_ only
  std::vector<TimeSetBack> set_back_;
  std::vector<ManagerSeen> managers_;  // as the log has them
  WorkPool reader_{1};
};

// The state at the end is not the answer for a later time: the cluster has gone on.
Result<LogIndex> ArchiveGateway::index_of(const Moment& moment) const {
  const LogIndex last = archive_->last();
  if (const auto* index = std::get_if<LogIndex>(&moment))
    return *index > last || *index == LogIndex{} ? Result<LogIndex>{archive_->missing(*index)} : *index;
  const WallTime time = std::get<WallTime>(moment);
  if (time.ns > archive_->files().back().header.last.at_ns) return archive_->missing(next(last));
  const Result<LogIndex> found = last_index_until(*archive_, set_back_, last, time);
  return found && *found == LogIndex{} ? archive_->missing(*found) : found;
}

Result<void> ArchiveGateway::read_at(Moment moment, const std::function<void(const View&)>& reader) {
  const Result<LogIndex> index = index_of(moment);
  return index ? past_.read_at(*index, reader) : index.refusal();
}

LogStatus ArchiveGateway::log_status() {
  LogStatus status;
  status.set_first_index(archive_->first().value());
  status.set_stored_first_index(archive_->first().value());
  if (const Result<LogPosition> first = position_in(*archive_, archive_->first())) status.set_first_at_ns(first->at_ns);
  return status;
}

Result<RecordPtr> ArchiveGateway::record(LogIndex index) {
  const Result<std::vector<RecordPtr>> records = archive_->read(index, {1, 1});
  if (!records) return records.refusal();
  return records->empty() ? Result<RecordPtr>{archive_->missing(index)} : records->front();
}

Result<LogIndex> ArchiveGateway::first_since(WallTime time) {
  const Result<LogIndex> before =
      last_index_until(*archive_, set_back_, archive_->last(), WallTime{std::max<std::int64_t>(time.ns, 0) - 1});
  if (!before) return before.refusal();
  return *before < archive_->base().index ? Result<LogIndex>{archive_->missing(*before)} : next(*before);
}

}  // namespace

Result<std::shared_ptr<Gateway>> open_archive_gateway(const std::shared_ptr<const ArchivedLog>& archive) {
  const auto gateway = std::make_shared<ArchiveGateway>(archive);
  if (Result<void> folded = gateway->fold_to_end(); !folded) return folded.refusal();
  return std::shared_ptr<Gateway>{gateway};
}

}  // namespace skein::cli
