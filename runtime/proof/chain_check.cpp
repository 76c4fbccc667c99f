#include "runtime/proof/chain_check.h"

#include <algorithm>
#include <atomic>
#include <limits>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace skein {
namespace {

constexpr std::uint64_t kNowhere = std::numeric_limits<std::uint64_t>::max();

// Each piece is verified from the digest of the record before it, so pieces can be verified side by side.
class ChainCheck {
 public:
  ChainCheck(const EventLog& log, ChainRange range, const ChainReading& reading)
      : log_{log}, range_{range}, reading_{reading}, next_{range.first.value()} {}

  Result<std::uint64_t> run() {
    std::vector<std::thread> others;
    for (unsigned i = 1; i < std::max(1U, std::thread::hardware_concurrency()); ++i)
      others.emplace_back([this] { work(); });
    work();
    for (std::thread& other : others) other.join();
    if (failed_at_ != kNowhere) return why_;
    return range_.last < range_.first ? 0 : range_.last.value() - range_.first.value() + 1;
  }

 private:
  static constexpr std::uint64_t kPiece = 4096;  // records

  // Pieces are taken in order, so when a damaged one is found, all pieces before it are finished or being read.
  void work() {
    for (;;) {
      const std::uint64_t from = next_.fetch_add(kPiece);
      if (from > range_.last.value() || from > failed_at_) return;
      if (Result<void> good = look_at(from, std::min(range_.last.value(), from + kPiece - 1)); !good)
        fail(from, good.refusal());
    }
  }
  Result<void> look_at(std::uint64_t from, std::uint64_t last) const {
    while (from <= last) {
      if (reading_.begins) reading_.begins(LogIndex{from});
      const std::uint64_t count = std::min<std::uint64_t>(reading_.records_at_once, last - from + 1);
      const auto verified = log_.verify(LogIndex{from}, {static_cast<std::size_t>(count)});
      if (!verified) return verified.refusal();
      if (*verified == 0) return Refusal{Errc::fault, "the log ends before index " + std::to_string(last)};
      if (reading_.ends) reading_.ends(*verified);
      from += *verified;
    }
    return {};
  }
  void fail(std::uint64_t at, const Refusal& why) {
    const std::lock_guard lock{mutex_};
    if (at >= failed_at_) return;
    failed_at_ = at;
    why_ = why;
  }

  const EventLog& log_;
  const ChainRange range_;
  const ChainReading& reading_;
  std::atomic<std::uint64_t> next_;                 // the first record of the next piece
  std::atomic<std::uint64_t> failed_at_{kNowhere};  // the earliest damaged piece
  std::mutex mutex_;
  Refusal why_;
};

}  // namespace

Result<std::uint64_t> verify_range(const EventLog& log, ChainRange range, const ChainReading& reading) {
  return ChainCheck{log, range, reading}.run();
}

}  // namespace skein
