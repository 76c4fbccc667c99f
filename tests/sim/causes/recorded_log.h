// RecordedLog: a Gateway that can only read, over records in memory. For one thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"

namespace skein::sim {

class RecordedLog final : public Gateway {
 public:
  void append(RecordPtr record);
  const std::vector<RecordPtr>& records() const { return records_; }
  const View& view() const { return view_; }
  // Appends a RecordsDropped; the records up to `last` cannot be read afterwards.
  void drop(std::uint64_t last);

  void read(const std::function<void(const View&)>& reader) override { reader(view_); }
  Result<void> read_at(Moment moment, const std::function<void(const View&)>& reader) override;
  std::unique_ptr<LogTail> tail(LogIndex from) override;
  Result<RecordPtr> record(LogIndex index) override;

  Outcome submit(Command, const Caller&) override { return {}; }
  Result<void> barrier() override { return {}; }
  Result<std::string> payload(const std::string&) override { return invalid("not recorded"); }
  Result<std::uint64_t> verify(const LogWatch&) override { return invalid("not recorded"); }
  Result<ReplayReport> replay(const LogWatch&) override { return invalid("not recorded"); }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder) override { return nullptr; }
  std::string node_id() const override { return {}; }
  std::string leader_id() const override { return {}; }
  std::vector<ManagerSeen> managers() const override { return {}; }

 private:
  std::vector<RecordPtr> records_;   // from index 1
  std::vector<Snapshot> snapshots_;  // at regular distances
  View view_;
  View past_;  // the last that was read
  std::uint64_t dropped_ = 0;
};

}  // namespace skein::sim
