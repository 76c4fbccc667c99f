#include "actors/plan/node/liveness_probe.h"

#include <algorithm>

namespace skein::plan {

constexpr int kManyUnanswered = 100;

void ProbedMachine::look_anew(std::int64_t now_ns) {
  finding_ = Finding::open;
  unanswered_ = 0;
  since_ns_ = 0;
  next_ns_ = now_ns;
}

void ProbedMachine::answered(std::int64_t asked_ns, std::int64_t now_ns) {
  const std::int64_t late_ns = looked_ns_ - asked_ns;
  late_ns_ = std::max(late_ns_ / 2, late_ns <= kLateMax_ns ? late_ns : 0);
  finding_ = Finding::answers;
  answered_ns_ = std::max<std::int64_t>(asked_ns, 1);
  unanswered_ = 0;
  since_ns_ = 0;
  next_ns_ = std::max(now_ns, asked_ns_ + period_ns_);
}

void ProbedMachine::could_not_ask(std::int64_t now_ns) {
  unanswered_ = 0;
  since_ns_ = 0;
  next_ns_ = now_ns + period_ns_;
}

bool ProbedMachine::ask(std::int64_t now_ns) {
  if (now_ns + kTogether_ns < next_ns_) return false;
  looked_ns_ = now_ns;
  if (unanswered_ == 1 && now_ns < since_ns_ + 2 * late_ns_) {
    next_ns_ = now_ns + kPatience_ns;
    return false;
  }
  if (unanswered_ >= enough_) finding_ = Finding::silent;  // the last probe has had its time, too
  if (unanswered_++ == 0) since_ns_ = now_ns;
  asked_ns_ = now_ns;
  next_ns_ = now_ns + pause_ns();
  return true;
}

std::int64_t ProbedMachine::pause_ns() const {
  if (finding_ == Finding::silent) return unanswered_ > kManyUnanswered ? kLongPause_ns : kSilentPause_ns;
  return finding_ == Finding::answers && unanswered_ == 1 ? kPatience_ns : kHurry_ns;
}

}  // namespace skein::plan
