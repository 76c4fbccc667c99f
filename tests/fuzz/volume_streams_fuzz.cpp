// The streams in which nodes send the data of volumes.
#include <fcntl.h>
#include <sys/socket.h>

#include <array>
#include <filesystem>
#include <string>

#include "events/base/check.h"
#include "events/base/unique_fd.h"
#include "runtime/volumes/local/sparse_files.h"
#include "runtime/volumes/pools/zero_writes.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

using namespace std::string_literals;

// The header, 4096 zeros for the file "f", and the end.
std::string btrfs_stream_sample() {
  return "btrfs-stream\0\1\0\0\0"s + "\x15\x10\0\0\x0f\0\0\0\0\0"s + "\x0f\0\1\0f"s + "\x12\0\x08\0\0\0\0\0\0\0\0\0"s +
         "\x13\0\0\x10"s + std::string(4096, '\0') + "\0\0\0\0\x15\0\0\0\0\0"s;
}

SKEIN_FUZZ(btrfs_stream, btrfs_stream_sample()) {
  pools::ZeroWrites at_once, in_parts;
  const std::string whole = at_once.pass(input);
  CHECK(whole.size() <= input.size());
  std::string parts = in_parts.pass(input.substr(0, input.size() / 3));
  parts += in_parts.pass(input.substr(input.size() / 3));
  CHECK(parts == whole, "the result does not depend on how the stream arrives");
}

std::string sparse_stream_sample(const std::string& path) {
  const auto number = [](std::size_t value) { return static_cast<char>(value) + std::string(7, '\0'); };
  return number(path.size()) + number(100) + number(5) + number(0) + path + number(50) + number(2) + "ab" + number(0) +
         number(0);
}

SKEIN_FUZZ(sparse_files, sparse_stream_sample("d/f"), sparse_stream_sample("../f"), sparse_stream_sample("up/f")) {
  static const ScratchDirectory scratch;
  const std::string folder = scratch.path("copy");
  std::filesystem::create_directory(folder);
  std::filesystem::create_directory_symlink("..", folder + "/up");
  std::array<int, 2> ends{};
  CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
  const UniqueFd sender{ends[0]}, receiver{ends[1]};
  ::send(sender.get(), input.data(), input.size(), MSG_DONTWAIT);
  ::shutdown(sender.get(), SHUT_WR);
  (void)receive_sparse_files(folder, receiver.get());
  std::filesystem::remove_all(folder);
  CHECK(std::filesystem::is_empty(std::filesystem::path{folder}.parent_path()), "nothing is written beside the copy");
}

}  // namespace
}  // namespace skein
