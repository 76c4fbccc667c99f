#include "actors/plan/node/cluster_time.h"

#include <algorithm>
#include <cstdlib>

namespace skein::plan {
namespace {

constexpr std::int64_t kSampleLife_ns = 2 * kSecondNs;  // managers answer each other five times a second
// Smaller differences are errors of measurement: between two system calls, and over the network.
constexpr std::int64_t kOwnClockError_ns = 1'000'000;
constexpr std::int64_t kPeerClockError_ns = kSecondNs;
// Without a step, records keep the time of the last one until the clock has caught up, and their order by time is lost.
constexpr std::int64_t kUnloggedBackMax_ns = kSecondNs;

bool clocks_agree(std::int64_t a_ns, std::int64_t b_ns) { return std::abs(a_ns - b_ns) <= kClockTolerance_ns; }

}  // namespace

void ClusterTime::heard(const std::string& peer, std::int64_t wall_ns, ClockReading now) {
  if (wall_ns > 0) samples_[peer] = {wall_ns - now.steady_ns, now.steady_ns};
}

// This machine's comes first.
std::vector<std::int64_t> ClusterTime::offsets(const std::vector<std::string>& others, ClockReading now) const {
  std::vector<std::int64_t> all{now.offset_ns()};
  for (const std::string& peer : others) {
    const auto sample = samples_.find(peer);
    if (sample != samples_.end() && now.steady_ns - sample->second.at_ns <= kSampleLife_ns)
      all.push_back(sample->second.offset_ns);
  }
  return all;
}

std::optional<std::int64_t> ClusterTime::majority(const std::vector<std::string>& others, ClockReading now) const {
  const std::vector<std::int64_t> all = offsets(others, now);
  for (const std::int64_t one : all) {
    const auto agreeing = std::ranges::count_if(all, [one](std::int64_t other) { return clocks_agree(one, other); });
    if (2 * static_cast<std::size_t>(agreeing) > others.size() + 1) return one;
  }
  return std::nullopt;
}

void ClusterTime::adjust(std::int64_t offset_ns, ClockReading now) {
  const std::int64_t error = offset_ns == now.offset_ns() ? kOwnClockError_ns : kPeerClockError_ns;
  if (std::abs(offset_ns - offset_ns_) > error) offset_ns_ = offset_ns;
  confirmed_ = true;
  wanted_ticks_ = 0;
}

void ClusterTime::follow(std::int64_t leader_time_ns, ClockReading now) {
  const bool own = leader_time_ns <= 0 || std::abs(leader_time_ns - now.wall_ns) <= kPeerClockError_ns;
  adjust(own ? now.offset_ns() : leader_time_ns - now.steady_ns, now);
}

// A time that was confirmed changes only by a step of the next leader. In doubt the earliest clock counts, because
// every release can follow a step forward.
void ClusterTime::without_leader(const std::vector<std::string>& others, ClockReading now) {
  if (confirmed_) return;
  if (const auto agreed = majority(others, now)) return adjust(*agreed, now);
  const std::int64_t earliest = std::ranges::min(offsets(others, now));
  if (std::abs(earliest - offset_ns_) > kOwnClockError_ns) offset_ns_ = earliest;
}

void ClusterTime::begin_leading(std::int64_t last_record_ns, ClockReading now) {
  const std::int64_t log_offset = last_record_ns - now.steady_ns;
  if (log_offset - offset_ns_ > kUnloggedBackMax_ns) offset_ns_ = log_offset;
  confirmed_ = true;
  wanted_ticks_ = 0;
}

std::optional<std::int64_t> ClusterTime::lead(const std::vector<std::string>& others, ClockReading now) {
  const std::optional<std::int64_t> agreed = majority(others, now);
  is_agreed_ = agreed && clocks_agree(*agreed, offset_ns_);
  if (!agreed) {
    wanted_ticks_ = 0;
    return std::nullopt;
  }
  const bool goes_back = offset_ns_ - *agreed > kUnloggedBackMax_ns;
  const bool is_exact = *agreed == now.offset_ns();  // a peer's clock seems behind by the delay of its messages
  if (is_agreed_ && !(goes_back && is_exact)) {
    adjust(goes_back ? offset_ns_ : *agreed, now);
    return std::nullopt;
  }
  wanted_ticks_ = clocks_agree(*agreed, wanted_ns_) ? std::min(wanted_ticks_ + 1, kTicksBeforeStep) : 1;
  wanted_ns_ = *agreed;
  if (wanted_ticks_ < kTicksBeforeStep) return std::nullopt;
  return *agreed - offset_ns_;
}

void ClusterTime::step(std::int64_t by_ns) {
  offset_ns_ += by_ns;
  wanted_ticks_ = 0;
}

}  // namespace skein::plan
