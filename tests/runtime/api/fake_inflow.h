// FakeInflow: logs of another node, straight from its NodeLogs, without sessions in between; null: that node is away.
#pragma once
#include <atomic>
#include <memory>
#include <string>

#include "actors/base/log_line_queue.h"
#include "actors/ports/remote_logs.h"

namespace skein {

class FakeInflow final : public LogInflow {
 public:
  FakeInflow(wire::LogOrder order, NodeLogs* from) : from_{from} {
    static std::atomic<int> orders{0};
    id_ = std::to_string(++orders);
    order.set_id(id_);
    if (from_ != nullptr) {
      from_->read(order, [inbox = inbox_](auto lines) { inbox->put(std::move(lines)); });
      return;
    }
    auto lines = std::make_shared<wire::LogLines>();
    lines->set_end(true);
    lines->set_error("node " + order.node_id() + " is not available");
    inbox_->put(std::move(lines));
  }
  ~FakeInflow() override { give(0); }

  std::shared_ptr<const wire::LogLines> next(std::chrono::milliseconds wait) override {
    auto lines = inbox_->take(wait);
    if (lines) give(1);
    return lines;
  }
  void on_arrival(std::function<void()> arrived) override { inbox_->on_arrival(std::move(arrived)); }

 private:
  void give(std::uint32_t messages) const {
    wire::LogCredit credit;
    credit.set_order_id(id_);
    credit.set_messages(messages);
    if (from_ != nullptr) from_->credit(credit);
  }

  std::string id_;
  NodeLogs* from_;
  const std::shared_ptr<LogLineQueue> inbox_ = std::make_shared<LogLineQueue>();
};

}  // namespace skein
