// Canary verdict: what the requests of one step say about the new tasks.
//
// The test is Fisher's exact one, one-sided. It is repeated whenever requests are reported, so the chance of a false
// verdict is divided among the looks: the one at m failures in all may use 1 / (m (m + 1)) of it, which adds up to 1.
// Pure.
#pragma once
#include <cstdint>
#include <string>

#include "events/proto/canary.pb.h"

namespace skein::plan {

inline constexpr double kFalseVerdictChance = 1e-4;  // for one step of two equal versions

enum class CanaryVerdict : unsigned char {
  worse,     // by more than the limit, and chance does not explain it
  doubtful,  // by more than the limit, but more requests are needed to tell
  too_few,   // nothing is against the new tasks, but they have had fewer than requests_needed()
  good,
};

// `max_errors`: by how much the new tasks' share of failed requests may exceed that of the old ones; above 0.
CanaryVerdict judge_requests(const CanaryFigures& figures, double max_errors);
// If so many requests succeed, the share of failures is below the limit, with a confidence of 95 %.
std::uint64_t requests_needed(double max_errors);
// The chance that the new tasks get as many of the failures or more, if both versions are equal.
double fisher_chance(const CanaryFigures& figures);

struct AnswerTimes {
  double new_ms = 0, old_ms = 0;  // sums for all requests
};
// At the end of a step: why the new version does not work, although it may fail no more than the old one; empty: it
// does. `against_usual`: `figures` with the requests from before the update in place of the old tasks'.
std::string why_broken(const CanaryFigures& figures, const CanaryFigures& against_usual, double max_errors);
// Likewise. `max_slowdown`: the factor by which the mean time may exceed that of the old tasks; 0: any.
std::string why_slow(const CanaryFigures& figures, const AnswerTimes& times, double max_slowdown);

// "19 of 40 requests failed, 0 of 361 on the old tasks"
std::string figures_words(const CanaryFigures& figures);

}  // namespace skein::plan
