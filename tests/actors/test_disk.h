// TestDisk: does its work within the call, for actors on the fake scheduler. While it hangs, nothing that was appended
// is answered.
#pragma once
#include <memory>
#include <utility>
#include <vector>

#include "actors/manager/log_disk.h"

namespace skein::test {

class TestDisk final : public LogDisk {
 public:
  explicit TestDisk(EventLog& log) : LogDisk{log}, log_{log} {}

  void hang() { hangs_ = true; }
  void resume() {
    hangs_ = false;
    for (const auto& append : std::exchange(waiting_, {})) append();
  }

  void append(std::shared_ptr<const AppendGroup> group, Done done) override {
    waiting_.emplace_back([this, group = std::move(group), done = std::move(done)] { done(log_.append(*group)); });
    if (!hangs_) resume();
  }
  void beside(std::function<void(EventLog&)> work) override { work(log_); }
  void between_appends(std::function<void(EventLog&)> work) override { work(log_); }
  void close() override {}

 private:
  EventLog& log_;
  bool hangs_ = false;
  std::vector<std::function<void()>> waiting_;
};

}  // namespace skein::test
