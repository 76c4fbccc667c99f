#include "actors/plan/service/canary_verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace skein::plan {
namespace {

constexpr double kDoubtChance = 0.05;
constexpr std::uint64_t kOldRequestsLeast = 10;  // fewer say nothing about the old tasks
constexpr double kNegligibleTerm = 1e-12;
constexpr int kTermsMax = 1'000'000;

double log_factorial(double n) {
  int sign = 0;
  return ::lgamma_r(n + 1, &sign);  // std::lgamma writes a global
}

double log_choose(double n, double k) { return log_factorial(n) - log_factorial(k) - log_factorial(n - k); }

double failed_share(std::uint64_t failed, std::uint64_t requests) {
  return requests == 0 ? 0 : static_cast<double>(failed) / static_cast<double>(requests);
}

}  // namespace

// Sums the hypergeometric distribution from the observed table away from its mean, where the terms fall.
double fisher_chance(const CanaryFigures& figures) {
  auto new_bad = static_cast<double>(figures.failed());
  auto old_bad = static_cast<double>(figures.old_failed());
  auto new_good = static_cast<double>(figures.requests() - figures.failed());
  auto old_good = static_cast<double>(figures.old_requests() - figures.old_failed());
  const double observed = std::exp(log_choose(new_bad + new_good, new_bad) + log_choose(old_bad + old_good, old_bad) -
                                   log_choose(new_bad + new_good + old_bad + old_good, new_bad + old_bad));
  const bool is_above_mean = new_bad * old_good > old_bad * new_good;
  if (!is_above_mean) {
    std::swap(new_bad, old_bad);
    std::swap(new_good, old_good);
  }
  double beyond = 0;
  double term = observed;
  for (int i = 0; i < kTermsMax && term > beyond * kNegligibleTerm; ++i) {
    term *= (new_good - i) * (old_bad - i) / ((new_bad + i + 1) * (old_good + i + 1));
    beyond += term;
  }
  return std::clamp(is_above_mean ? observed + beyond : 1 - beyond, 0.0, 1.0);
}

std::uint64_t requests_needed(double max_errors) { return static_cast<std::uint64_t>(std::llround(3 / max_errors)); }

CanaryVerdict judge_requests(const CanaryFigures& figures, double max_errors) {
  const double excess =
      failed_share(figures.failed(), figures.requests()) - failed_share(figures.old_failed(), figures.old_requests());
  if (excess > max_errors) {
    const double chance = fisher_chance(figures);
    const auto failures = static_cast<double>(figures.failed() + figures.old_failed());
    if (chance < kFalseVerdictChance / (failures * (failures + 1))) return CanaryVerdict::worse;
    if (chance < kDoubtChance || figures.old_requests() < kOldRequestsLeast) return CanaryVerdict::doubtful;
  }
  return figures.requests() < requests_needed(max_errors) ? CanaryVerdict::too_few : CanaryVerdict::good;
}

std::string why_broken(const CanaryFigures& figures, const CanaryFigures& against_usual, double max_errors) {
  constexpr std::uint64_t kFailedLeast = 10;
  constexpr double kBrokenShare = 0.9;
  const bool mostly_fails = figures.failed() >= kFailedLeast &&
                            failed_share(figures.failed(), figures.requests()) > std::max(kBrokenShare, max_errors);
  if (!mostly_fails && judge_requests(against_usual, max_errors) != CanaryVerdict::worse) return {};
  return fmt::format("{}, {} of {} before the update", figures_words(figures), against_usual.old_failed(),
                     against_usual.old_requests());
}

std::string why_slow(const CanaryFigures& figures, const AnswerTimes& times, double max_slowdown) {
  constexpr std::uint64_t kTimedLeast = 30;
  constexpr double kUnnoticed_ms = 100;
  if (max_slowdown == 0 || std::min(figures.requests(), figures.old_requests()) < kTimedLeast) return {};
  const double new_ms = times.new_ms / static_cast<double>(figures.requests());
  const double old_ms = times.old_ms / static_cast<double>(figures.old_requests());
  if (new_ms <= std::max(old_ms * max_slowdown, old_ms + kUnnoticed_ms)) return {};
  return fmt::format("the new tasks answer in {:.0f} ms, the old ones in {:.0f} ms", new_ms, old_ms);
}

std::string figures_words(const CanaryFigures& figures) {
  return fmt::format("{} of {} requests failed, {} of {} on the old tasks", figures.failed(), figures.requests(),
                     figures.old_failed(), figures.old_requests());
}

}  // namespace skein::plan
