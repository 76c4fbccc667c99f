// AcmeService: carries out the leader's calls for certificates on a pool, whose threads exist only while it has work.
//
// Runs of the DNS program for one record keep their order. Threads: any.
#pragma once
#include <atomic>
#include <functional>
#include <utility>

#include "actors/ports/certificate_ports.h"
#include "runtime/acme/dns_program.h"
#include "runtime/system/work_pool.h"

namespace skein::acme {

class AcmeService final : public AcmePort {
 public:
  explicit AcmeService(DnsPrograms programs) : programs_{std::move(programs)} {}
  ~AcmeService() override { stop(); }

  void call(AcmeCall call, std::function<void(AcmeAnswer)> answer) override;
  // Interrupts the calls under way and waits for them, about a second. They and later ones get no answer.
  void stop();

 private:
  AcmeAnswer carry_out(const AcmeCall& call) const;

  const DnsPrograms programs_;
  std::atomic<bool> stopped_ = false;
  WorkPool pool_{12};  // more than the attempts of a leader, so that programs that hang leave room for other calls
  Lanes records_{pool_};
};

}  // namespace skein::acme
