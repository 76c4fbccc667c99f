#include "tests/runtime/proof/audited_manager.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <mutex>

#include "events/base/check.h"
#include "events/store/chain.h"
#include "tests/support/history.h"

namespace skein {
namespace {

constexpr std::uint64_t kHistorySeed = 7;
constexpr const char* kManagerId = "manager1";

struct OneMoment final : Clock {
  WallTime now() const override { return {1'800'000'000 * kSecondNs}; }
};
const OneMoment kOneMoment;

class TailOf final : public LogTail {
 public:
  TailOf(const EventLog& log, LogIndex from) : log_{log}, from_{from} {}
  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds) override { return log_.read(from_, {1, 1}); }

 private:
  const EventLog& log_;
  const LogIndex from_;
};

// All that is in the log is committed.
class LogGateway final : public Gateway {
 public:
  explicit LogGateway(const EventLog& log) : log_{log} {}
  void read(const std::function<void(const View&)>& reader) override {
    const std::lock_guard lock{mutex_};
    while (view_.index() < log_.last()) {
      const auto records = log_.read(next(view_.index()), {});
      for (const RecordPtr& record : *records) view_.apply(*record);
    }
    reader(view_);
  }
  std::unique_ptr<LogTail> tail(LogIndex from) override { return std::make_unique<TailOf>(log_, from); }
  Result<void> barrier() override { return {}; }
  std::string node_id() const override { return kManagerId; }
  std::string leader_id() const override { return kManagerId; }
  std::vector<ManagerSeen> managers() const override { return {{kManagerId, {}, true, true}}; }

  Outcome submit(Command, const Caller&) override { return {}; }
  Result<void> read_at(Moment, const std::function<void(const View&)>&) override { return unasked(); }
  Result<RecordPtr> record(LogIndex) override { return unasked(); }
  Result<std::string> payload(const std::string&) override { return unasked(); }
  Result<std::uint64_t> verify(const LogWatch&) override { return unasked(); }
  Result<ReplayReport> replay(const LogWatch&) override { return unasked(); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder) override { return nullptr; }

 private:
  static Refusal unasked() { return {Errc::fault, "nobody should ask for this"}; }
  const EventLog& log_;
  std::mutex mutex_;  // guards view_
  View view_;
};

}  // namespace

std::vector<RecordPtr> make_history(std::size_t records) {
  History history{kHistorySeed};
  std::vector<RecordPtr> out;
  out.reserve(records);
  for (std::size_t i = 0; i < records; ++i) out.push_back(std::make_shared<Record>(history.next(2)));
  return chained_anew(out);
}

std::vector<RecordPtr> chained_anew(const std::vector<RecordPtr>& records) {
  std::vector<RecordPtr> out;
  std::string previous = chain_start();
  for (const RecordPtr& record : records) {
    auto copy = std::make_shared<Record>(*record);
    copy->set_index(out.size() + 1);
    copy->set_digest(chain_digest(previous, *copy));
    previous = copy->digest();
    out.push_back(std::move(copy));
  }
  return out;
}

AuditedManager::AuditedManager(const std::vector<RecordPtr>& records) {
  write(records);
  open();
}

void AuditedManager::write(const std::vector<RecordPtr>& records) {
  LmdbLog::Options options;
  options.directory = directory("log");
  options.data_key = key_;
  auto log = JournaledLog::open(options);
  CHECK(log, log ? "" : log.refusal().text);
  AppendGroup group;
  group.records = records;
  CHECK((*log)->append(group));
}

void AuditedManager::open() {
  LmdbLog::Options options;
  options.directory = directory("log");
  options.data_key = key_;
  auto log = JournaledLog::open(options);
  CHECK(log, log ? "" : log.refusal().text);
  log_ = std::move(*log);
  auto segments = SegmentStore::open(directory("history"), key_);
  CHECK(segments && (*segments)->keep_what_fits(*log_));
  gateway_ = std::make_shared<LogGateway>(*log_);
  heads_ = std::make_unique<LogHeads>(LogHeads::Parts{log_, std::move(*segments), directory(), key_, "cluster1",
                                                      kManagerId, [this] { return gateway_; }, [] { return nullptr; },
                                                      kOneMoment, HeadSettings{std::chrono::seconds{0}, {}}});
  heads_->begin();
}

void AuditedManager::close() {
  heads_.reset();
  gateway_.reset();
  log_.reset();
}

void AuditedManager::replace_log(const std::vector<RecordPtr>& records, bool forgets) {
  close();
  std::filesystem::remove_all(directory("log"));
  if (forgets) std::filesystem::remove(directory("heads"));
  write(records);
  open();
}

void AuditedManager::append(const std::vector<RecordPtr>& records) {
  AppendGroup group;
  group.records = records;
  ASSERT_TRUE(log_->append(group));
}

}  // namespace skein
