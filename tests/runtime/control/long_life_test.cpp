// What `why` reads of a task that has lived long: the records around its changes, not the whole log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "runtime/history/why.h"
#include "tests/runtime/api/world.h"

namespace skein {
namespace {

using testing::ElementsAre;

constexpr const char* kTask = "longlivedtask000000000001";
constexpr std::uint64_t kLogGrowth = 20'000;

// Passes everything on and counts the records that somebody reads.
class CountingGateway final : public Gateway {
 public:
  explicit CountingGateway(Gateway& inner) : inner_{inner} {}
  Outcome submit(Command command, const Caller& caller) override { return inner_.submit(std::move(command), caller); }
  Result<void> barrier() override { return inner_.barrier(); }
  void read(const std::function<void(const View&)>& reader) override { inner_.read(reader); }
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override {
    return inner_.read_at(moment, reader);
  }
  std::unique_ptr<LogTail> tail(LogIndex from) override { return std::make_unique<Tail>(inner_.tail(from), records); }
  Result<RecordPtr> record(LogIndex index) override {
    ++records;
    return inner_.record(index);
  }
  Result<std::string> payload(const std::string& digest) override { return inner_.payload(digest); }
  Result<std::uint64_t> verify(const LogWatch& watch) override { return inner_.verify(watch); }
  Result<ReplayReport> replay(const LogWatch& watch) override { return inner_.replay(watch); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder order) override { return inner_.read_logs(std::move(order)); }
  std::string node_id() const override { return inner_.node_id(); }
  std::string leader_id() const override { return inner_.leader_id(); }
  std::vector<ManagerSeen> managers() const override { return inner_.managers(); }

  std::size_t records = 0;

 private:
  class Tail final : public LogTail {
   public:
    Tail(std::unique_ptr<LogTail> inner, std::size_t& records) : inner_{std::move(inner)}, records_{records} {}
    Result<std::vector<RecordPtr>> next(std::chrono::milliseconds wait) override {
      if (left_.empty()) {
        auto all = inner_->next(wait);
        if (!all) return all;
        left_.assign(all->begin(), all->end());
      }
      const auto end = left_.begin() + static_cast<std::ptrdiff_t>(std::min(left_.size(), kBatch));
      std::vector<RecordPtr> batch{left_.begin(), end};
      left_.erase(left_.begin(), end);
      records_ += batch.size();
      return batch;
    }

   private:
    static constexpr std::size_t kBatch = 256;  // the log is handed out in pieces
    std::unique_ptr<LogTail> inner_;
    std::size_t& records_;
    std::deque<RecordPtr> left_;
  };
  Gateway& inner_;
};

class LongLife : public testing::Test {
 protected:
  LongLife() {
    world_.found_swarm();
    Event born = event_about(kTask);
    born.mutable_task_created()->set_service_id(kWeb);
    born.mutable_task_created()->set_slot(7);
    world_.gateway->read([&](const View& view) { spec_ = (*view.find_service(kWeb))->spec_version(); });
    born.mutable_task_created()->set_spec_version(spec_);
    birth_ = append(born, 0);
    let_time_pass();
    start_ = append(status(TASK_RUNNING), birth_);
    let_time_pass();
    Event unwanted = event_about(kTask);
    unwanted.mutable_task_desired_state_set()->set_desired(TASK_SHUTDOWN);
    unwanted_ = append(unwanted, 0);
    end_ = append(status(TASK_SHUTDOWN), unwanted_);
    let_time_pass();
  }
  std::uint64_t append(const Event& event, std::uint64_t cause) {
    Record record;
    *record.add_events() = event;
    record.mutable_origin()->set_cause_index(cause);
    return world_.gateway->append(record);
  }
  Event status(TaskState state) {
    Event event = event_about(kTask);
    TaskStatus& status = *event.mutable_task_observed()->mutable_status();
    status.set_state(state);
    world_.gateway->read([&](const View& view) { status.set_at_ns(view.time().ns); });
    return event;
  }
  void let_time_pass() {
    for (std::uint64_t i = 0; i < kLogGrowth; ++i) world_.gateway->append(Record{});
  }

  ApiWorld world_;
  std::uint64_t spec_ = 0, birth_ = 0, start_ = 0, unwanted_ = 0, end_ = 0;
};

TEST_F(LongLife, IsExplainedWithoutReadingTheLogFromEndToEnd) {
  CountingGateway gateway{*world_.gateway};
  const auto reasons = why(gateway, control::TASKS, kTask, std::nullopt, [] { return false; });
  ASSERT_TRUE(reasons) << reasons.refusal().text;
  std::vector<std::uint64_t> steps;
  for (const control::WhyStep& step : reasons->steps) steps.push_back(step.record().index());
  EXPECT_THAT(steps, ElementsAre(spec_, birth_, start_, unwanted_, end_));
  EXPECT_LT(gateway.records, kLogGrowth / 2) << "of " << end_ << " records";
}

}  // namespace
}  // namespace skein
