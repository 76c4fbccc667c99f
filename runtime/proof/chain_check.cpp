#include "runtime/proof/chain_check.h"

#include <sys/sysinfo.h>

#include <algorithm>
#include <atomic>
#include <limits>
#include <string>
#include <vector>

#include "runtime/system/work_pool.h"

namespace skein {
namespace {

constexpr std::uint64_t kNowhere = std::numeric_limits<std::uint64_t>::max();

// Each piece is verified from the digest of the record before it, so pieces can be verified side by side.
class ChainCheck {
 public:
  ChainCheck(const EventLog& log, ChainRange range, const ChainReading& reading)
      : log_{log}, range_{range}, reading_{reading}, next_{range.first.value()} {}

  Result<std::uint64_t> run() {
    if (range_.last < range_.first) return 0;
    const std::uint64_t records = range_.last.value() - range_.first.value() + 1;
    const auto processors = static_cast<std::uint64_t>(std::max(1, ::get_nprocs()));
    std::vector<Damage> found(std::min(processors, (records + kPiece - 1) / kPiece));
    run_in_parallel(found.size(), [&](std::size_t worker) { found[worker] = work(); });
    const Damage first = std::ranges::min(found, {}, &Damage::piece);
    if (first.piece != kNowhere) return first.why;
    return records;
  }

 private:
  static constexpr std::uint64_t kPiece = 4096;  // records

  struct Damage {
    std::uint64_t piece = kNowhere;  // its first record
    Refusal why;
  };

  // Pieces are taken in order, so when a damaged one is found, all pieces before it are finished or being read.
  Damage work() {
    while (!failed_) {
      const std::uint64_t from = next_.fetch_add(kPiece);
      if (from > range_.last.value()) break;
      if (Result<void> good = look_at(from, std::min(range_.last.value(), from + kPiece - 1)); !good) {
        failed_ = true;
        return {from, good.refusal()};
      }
    }
    return {};
  }
  Result<void> look_at(std::uint64_t from, std::uint64_t last) const {
    while (from <= last) {
      if (reading_.begins) reading_.begins(LogIndex{from});
      const std::uint64_t count = std::min<std::uint64_t>(reading_.records_at_once, last - from + 1);
      const ReadBounds bounds{static_cast<std::size_t>(count)};
      const auto verified =
          reading_.verify ? reading_.verify(LogIndex{from}, bounds) : log_.verify(LogIndex{from}, bounds);
      if (!verified) return verified.refusal();
      if (*verified == 0) return Refusal{Errc::fault, "the log ends before index " + std::to_string(last)};
      if (reading_.ends) reading_.ends(*verified);
      from += *verified;
    }
    return {};
  }

  const EventLog& log_;
  const ChainRange range_;
  const ChainReading& reading_;
  std::atomic<std::uint64_t> next_;  // the first record of the next piece
  std::atomic<bool> failed_ = false;
};

}  // namespace

Result<std::uint64_t> verify_range(const EventLog& log, ChainRange range, const ChainReading& reading) {
  return ChainCheck{log, range, reading}.run();
}

}  // namespace skein
