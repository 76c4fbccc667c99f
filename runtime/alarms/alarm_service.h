// AlarmService: sends the leader's alarms by HTTP or SMTP, on a pool whose threads exist only while it has work.
// Threads: any.
#pragma once
#include <atomic>
#include <functional>
#include <string>

#include "actors/ports/alarm_port.h"
#include "runtime/system/work_pool.h"

namespace skein::alarms {

class AlarmService final : public AlarmPort {
 public:
  AlarmService() = default;
  ~AlarmService() override { stop(); }
  AlarmService(const AlarmService&) = delete;
  AlarmService& operator=(const AlarmService&) = delete;
  AlarmService(AlarmService&&) = delete;
  AlarmService& operator=(AlarmService&&) = delete;

  Result<void> check(AlarmReceiver::Type type, const std::string& address) const override;
  void send(AlarmMessage message, std::function<void(Result<void>)> done) override;
  // Interrupts the messages under way and waits for them, about a second. They and later ones get no answer.
  void stop();

 private:
  std::atomic<bool> stopped_ = false;
  WorkPool pool_{24};  // more than there are receivers, so that one which hangs delays no other
};

}  // namespace skein::alarms
