// UsageOrders: answers the orders that ask for this node's figures (wire.LogOrder.usage), and passes on all others.
//
// An answer fits into the credit with which an order begins, so nothing is kept of it. Threads: as NodeLogs.
#pragma once
#include <functional>
#include <string>
#include <utility>

#include "actors/ports/remote_logs.h"

namespace skein {

class UsageOrders final : public NodeLogs {
 public:
  using Ask = std::function<void(const std::string& request, std::function<void(std::string)> answer)>;
  UsageOrders(NodeLogs& others, Ask ask) : others_{others}, ask_{std::move(ask)} {}

  void read(const wire::LogOrder& order, Put put) override;
  void credit(const wire::LogCredit& credit) override { others_.credit(credit); }
  void end_all() override { others_.end_all(); }

 private:
  NodeLogs& others_;
  const Ask ask_;
};

}  // namespace skein
