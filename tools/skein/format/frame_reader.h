// FrameReader: takes docker's multiplexed stream apart, [stream 000 length] payload, onto the console's two outputs.
#pragma once
#include <string>
#include <string_view>

#include "tools/skein/format/terminal.h"

namespace skein::cli {

class FrameReader {
 public:
  explicit FrameReader(Terminal& console) : console_{console} {}
  void take(std::string_view bytes);

 private:
  Terminal& console_;
  std::string buffer_;
};

}  // namespace skein::cli
