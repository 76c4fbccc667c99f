// FakeLogCursor: the log of a container that has ended, from memory.
#pragma once
#include <utility>
#include <vector>

#include "runtime/containers/container_directory.h"

namespace skein {

class FakeLogCursor final : public LogCursor {
 public:
  FakeLogCursor(std::vector<LogLine> lines, const LogQuery& query) : lines_{std::move(lines)}, query_{query} {
    if (query.tail && *query.tail < lines_.size()) next_ = lines_.size() - static_cast<std::size_t>(*query.tail);
  }

  Progress read(const std::function<bool(const LogLine&)>& line) override {
    constexpr int kBlockLines = 100;
    for (int n = 0; n < kBlockLines; ++n) {
      if (next_ == lines_.size()) return Progress::ended;
      const LogLine& each = lines_[next_++];
      if (each.at < query_.since || (query_.until.ns != 0 && each.at > query_.until)) continue;
      if ((each.error_stream ? query_.err : query_.out) && !line(each)) return Progress::ended;
    }
    return Progress::more;
  }
  std::string folder() const override { return {}; }

 private:
  const std::vector<LogLine> lines_;
  const LogQuery query_;
  std::size_t next_ = 0;
};

}  // namespace skein
