// OutputExpiry: erases from the log what failed tasks have printed, when their nodes stop keeping output.
//
// It works only on the leader, which reads each record of a failure once. An erasure scrubs the files of all
// managers, so one takes along what would expire soon. Threads: any; the work runs on a pool of its own.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/system/work_pool.h"

namespace skein {

class OutputExpiry {
 public:
  using FindGateway = std::function<std::shared_ptr<Gateway>()>;  // null unless a manager
  OutputExpiry(FindGateway gateway, const Clock& clock) : gateway_{std::move(gateway)}, clock_{clock} {}

  void start() { look_later(); }
  void close();

 private:
  struct Logged {
    std::uint64_t index = 0;
    std::int64_t soon_ns = 0, expires_ns = 0;
    std::string error_task;  // whose error is in the same record; empty: none
  };
  void look_later();
  Result<void> look(Gateway& gateway);
  Result<void> read_failures(Gateway& gateway);
  void note(const Record& record);

  const FindGateway gateway_;
  const Clock& clock_;
  std::atomic<bool> is_closing_{false};
  // Used by jobs of owner_ only.
  LogIndex read_upto_;
  std::vector<Logged> logged_;       // by index
  std::int64_t pause_until_ns_ = 0;  // steady; after an erasure
  WorkPool owner_{1};
};

}  // namespace skein
