// Logs of tasks on other nodes, both ends of the way: who asks, and the node that has them. Ports: no CAF here.
//
// An order goes by way of the leader over the sessions that are there anyway; lines come back while there is credit, so
// that nobody holds more than kLogWindow messages for a slow reader. Orders end with either session.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "events/proto/wire.pb.h"

namespace skein {

inline constexpr int kLogWindow = 8;  // messages that may be under way
inline constexpr int kLogMessageBytes = 64 * 1024;
inline constexpr std::size_t kInputWindow = std::size_t{kLogWindow} * kLogMessageBytes;

inline bool is_input(const wire::LogCredit& credit) { return credit.sent_case() != wire::LogCredit::SENT_NOT_SET; }
inline bool has_left(const wire::LogCredit& credit) { return credit.messages() == 0 && !is_input(credit); }

// For who reads; one thread. Destroying it tells the node to stop.
class LogInflow {
 public:
  virtual ~LogInflow() = default;
  // The next lines; nullptr when `wait` passed without any. Nothing follows one with `end`.
  virtual std::shared_ptr<const wire::LogLines> next(std::chrono::milliseconds wait) = 0;
  // For a thread that reads several inflows. `arrived` is called on any thread whenever lines arrive after this call,
  // also for a moment after the inflow is destroyed. It must not block.
  virtual void on_arrival(std::function<void()> arrived) = 0;
  // For an order with `connect`: bytes for the node, at most kInputWindow more than it has taken. Empty: the end.
  virtual void send(std::string /*input*/) {}
};

// On the node that has them. No call blocks; `put` is called from any thread. Unknown orders are ignored.
class NodeLogs {
 public:
  using Put = std::function<void(std::shared_ptr<wire::LogLines>)>;
  virtual ~NodeLogs() = default;
  virtual void read(const wire::LogOrder& order, Put put) = 0;  // starts with kLogWindow messages of credit
  virtual void credit(const wire::LogCredit& credit) = 0;       // or input, or the reader has left
  virtual void end_all() = 0;                                   // the session is over
};

}  // namespace skein
