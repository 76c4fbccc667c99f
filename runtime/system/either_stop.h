// EitherStop: a stop token that follows two others, as long as this object exists. Threads: any.
#pragma once
#include <stop_token>

namespace skein {

class EitherStop {
 public:
  EitherStop(const std::stop_token& one, const std::stop_token& other)
      : one_{one, Pass{source_}}, other_{other, Pass{source_}} {}
  std::stop_token token() const { return source_.get_token(); }

 private:
  struct Pass {
    std::stop_source source;
    void operator()() { source.request_stop(); }
  };
  std::stop_source source_;
  std::stop_callback<Pass> one_, other_;
};

}  // namespace skein
