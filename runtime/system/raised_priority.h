// RaisedPriority: while it exists, the calling thread gets about three times its usual share of a busy processor.
//
// For work of one thread that many others wait for. Threads and programs that it starts meanwhile do not inherit it.
// It has no effect without CAP_SYS_NICE, or if the thread's policy or nice value is not the default. Threads: one.
#pragma once

namespace skein {

class RaisedPriority {
 public:
  RaisedPriority();
  ~RaisedPriority();
  RaisedPriority(const RaisedPriority&) = delete;
  RaisedPriority& operator=(const RaisedPriority&) = delete;

 private:
  const bool is_raised_;
};

}  // namespace skein
