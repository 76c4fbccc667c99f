// RequestTimer: when to repeat the request for the next part of a transfer. Pure; time is in Raft's ticks.
//
// Each repeated request is answered, too. With a fixed interval, these copies would multiply on a link that needs
// longer for a part. So the interval doubles with each repetition, and begins at twice the time of the last part.
#pragma once
#include <algorithm>

namespace skein {

class RequestTimer {
 public:
  // Call it while an answer is outstanding. True: repeat the request.
  bool tick() {
    if (++waited_ < repeated_at_ + interval_) return false;
    repeated_at_ = waited_;
    interval_ = std::min(2 * interval_, kLongest);
    ++repetitions_;
    return true;
  }
  void answered() {
    interval_ = std::clamp(2 * waited_, kShortest, kLongest);
    waited_ = repeated_at_ = repetitions_ = 0;
  }
  unsigned repetitions() const { return repetitions_; }

 private:
  static constexpr unsigned kShortest = 10, kLongest = 300;
  unsigned interval_ = kShortest, waited_ = 0, repeated_at_ = 0, repetitions_ = 0;
};

}  // namespace skein
