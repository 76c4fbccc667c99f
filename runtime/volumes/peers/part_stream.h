// PartStream: one end of a call Transfer, and the loop that joins it to a program.
//
// After the first part, each end sends its program's output as `data`, and an empty `data` once the program has
// succeeded. So a stream that is cut never looks complete. Threads: one uses it, and gRPC's complete its operations.
#pragma once
#include <atomic>
#include <chrono>
#include <string>

#include "events/base/result.h"
#include "events/proto/volume_peers.pb.h"
#include "runtime/system/wakeup.h"
#include "runtime/volumes/peers/transfer_program.h"

namespace skein {

inline constexpr int kPartBytes = 256 * 1024;

class PartStream {
 public:
  enum class Step : unsigned char { idle, pending, done, failed };
  virtual ~PartStream() = default;

  void read() {
    reading = Step::pending;
    start_read();
  }
  void write() {
    writing = Step::pending;
    start_write();
  }
  void complete(std::atomic<Step>& step, bool ok) const {
    step = ok ? Step::done : Step::failed;
    changed.signal();
  }
  // Waits for a signal of `changed`, and clears it. False: `stopped` is signalled, or the deadline has passed.
  bool wait(const Wakeup& stopped, std::chrono::steady_clock::time_point deadline) const;

  TransferPart incoming, outgoing;  // gRPC's while the step is pending
  std::atomic<Step> reading{Step::idle}, writing{Step::idle};
  std::atomic<bool> is_cancelled{false};
  Wakeup changed;

 private:
  virtual void start_read() = 0;
  virtual void start_write() = 0;
};

struct JoinedEnd {
  Result<void> result;
  bool is_cut = false;      // the stream ended first
  std::string errors = {};  // with is_cut: what the program wrote then, if it has input
};
// Operations of the stream may be pending afterwards.
JoinedEnd join_program(PartStream& stream, const TransferProgram& program, const Wakeup& stopped);

}  // namespace skein
