#include "actors/plan/node/node_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "actors/plan/node/cluster_time.h"
#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein::plan {
namespace {

// Messages that were held up arrive together, and look like a clock that is behind.
constexpr std::int64_t kDiffersFor_ns = 3 * kSecondNs;
// So do messages that wait for a busy leader. But their delays vary, and the error of a clock does not.
constexpr std::int64_t kSameError_ns = kSecondNs / 10;
constexpr std::int64_t kDelayMax_ns = 60 * kSecondNs;
// A late message of a daemon that has been restarted causes two returns.
constexpr int kReturnsOfTwoMachines = 3;
constexpr std::int64_t kReturnsForgotten_ns = 30 * kSecondNs;
constexpr std::int64_t kReportedAgain_ns = 30 * kSecondNs;  // tasks run twice for as long as it lasts
constexpr std::size_t kAgentsKept = 8;
constexpr std::size_t kAddressShownMax = 64;

}  // namespace

bool NodeWarnings::on_clock(std::int64_t ahead_ns, std::int64_t steady_ns) {
  // A reported clock must come closer than that, or one that is at the limit would change the status again and again.
  if (std::abs(ahead_ns) <= (ahead_ns_ == 0 ? kClockTolerance_ns : kClockTolerance_ns / 2)) {
    differs_since_ns_.reset();
    return std::exchange(ahead_ns_, 0) != 0;
  }
  if (ahead_ns_ != 0 && std::abs(ahead_ns / 2 - ahead_ns_ / 2) <= kClockTolerance_ns / 2) {
    differs_since_ns_.reset();
    return false;
  }
  const bool may_be_delay = ahead_ns < 0 && ahead_ns > -kDelayMax_ns;
  const bool varies = std::abs(ahead_ns / 2 - differs_by_ns_ / 2) > kSameError_ns / 2;
  if (!differs_since_ns_ || (may_be_delay && varies)) {
    differs_since_ns_ = steady_ns;
    differs_by_ns_ = ahead_ns;
  }
  if (steady_ns - *differs_since_ns_ < kDiffersFor_ns) return false;
  differs_since_ns_.reset();
  ahead_ns_ = ahead_ns;
  return true;
}

bool NodeWarnings::on_hello(const wire::AgentHello& hello, std::int64_t steady_ns) {
  Agent agent{hello.instance(), bounded_text(hello.addr(), kAddressShownMax)};
  const auto known = std::ranges::find(agents_, agent.instance, &Agent::instance);
  if (known != agents_.end() && known == agents_.begin()) return false;
  const bool returns = known != agents_.end();
  if (returns) agents_.erase(known);
  agents_.push_front(std::move(agent));
  if (agents_.size() > kAgentsKept) agents_.pop_back();
  if (!returns) return false;
  returned_ns_ = steady_ns;
  returns_ = std::min(returns_ + 1, kReturnsOfTwoMachines);
  if (returns_ < kReturnsOfTwoMachines) return false;
  if (!machines_.empty() && steady_ns - reported_ns_ < kReportedAgain_ns) return false;
  reported_ns_ = steady_ns;
  const auto [first, second] = std::minmax(agents_[0].addr, agents_[1].addr);
  machines_ = first == second ? "both at " + first : first + " and " + second;
  return true;
}

bool NodeWarnings::on_message(const wire::FromAgent& message, std::int64_t cluster_ns, std::int64_t steady_ns) {
  bool changed = false;
  if (returns_ > 0 && steady_ns - returned_ns_ > kReturnsForgotten_ns) {
    returns_ = 0;
    changed = !std::exchange(machines_, {}).empty();
  }
  if (message.has_hello()) changed |= on_hello(message.hello(), steady_ns);
  if (message.wall_ns() > 0) changed |= on_clock(message.wall_ns() - cluster_ns, steady_ns);
  if (!changed) return false;
  all_.Clear();
  if (!machines_.empty())
    *all_.Add() = node_warning(NodeWarning::SHARED_IDENTITY,
                               fmt::format("two machines use the identity of this node ({})", machines_));
  if (ahead_ns_ == 0) return true;
  const std::int64_t seconds = (std::abs(ahead_ns_) + kSecondNs / 2) / kSecondNs;
  *all_.Add() = node_warning(ahead_ns_ > 0 ? NodeWarning::CLOCK_AHEAD : NodeWarning::CLOCK_BEHIND,
                             fmt::format("the clock of this node is {} s {} the cluster's time", seconds,
                                         ahead_ns_ > 0 ? "ahead of" : "behind"));
  return true;
}

std::string NodeWarnings::text() const { return join_text(all_, "; ", &NodeWarning::text); }

std::int64_t time_of_report(std::int64_t report_ns, std::int64_t sent_ns, std::int64_t previous_ns,
                            std::int64_t now_ns) {
  const std::int64_t age_ns = report_ns > 0 && sent_ns > report_ns ? sent_ns - report_ns : 0;
  return std::min(now_ns, std::max(previous_ns, now_ns - age_ns));
}

}  // namespace skein::plan
