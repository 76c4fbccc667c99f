// ZeroWrites: replaces the writes of zeros in a stream of `btrfs send` by commands that punch holes.
//
// If a part of a hole had data in the parent snapshot, the kernel sends the whole hole as zeros, which would fill the
// receiver's pool. `btrfs receive` 5.19 and later carries out the command FALLOCATE in a stream of any version.
// Bytes that are no stream of version 1 pass unchanged. Pure. Source: btrfs-progs, "Send stream format".
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace skein::pools {

class ZeroWrites {
 public:
  // Takes the next bytes of the stream, and returns those that can be passed on. A whole stream leaves none behind.
  std::string pass(std::string_view bytes);

 private:
  void take_command(std::string_view command, std::string& out);
  void punch(std::string& out);

  enum class Part : unsigned char { header, commands, unknown };
  Part part_ = Part::header;
  std::string unread_;
  std::string path_;  // of the zeros that were taken and not yet passed on
  std::uint64_t offset_ = 0, length_ = 0;
};

}  // namespace skein::pools
