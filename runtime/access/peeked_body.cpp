#include "runtime/access/peeked_body.h"

#include <fmt/format.h>
#include <array>

namespace skein {
namespace {

constexpr std::string_view kBeforeJson = " \t\r\n\xef\xbb\xbf";  // blanks, and a byte-order mark

}  // namespace

Result<bool> PeekedBody::read_on() {
  std::array<char, 16384> piece;
  const Result<std::size_t> count =
      rest_ ? rest_->read(piece.data(), piece.size()) : Result<std::size_t>{std::size_t{0}};
  if (!count) return count.refusal();
  seen_.append(piece.data(), *count);
  return *count > 0;
}

Result<std::string> PeekedBody::json(bool says_json, std::size_t size_max) {
  while (seen_.size() <= size_max) {
    const Result<bool> more = read_on();
    if (!more) return more.refusal();
    const std::size_t begin = seen_.find_first_not_of(kBeforeJson);
    if (!says_json && begin != std::string::npos && seen_[begin] != '{') return std::string{};
    if (!*more) return seen_;
  }
  return Refusal{Errc::fault,
                 fmt::format("request body too large for authorization plugin: size exceeds {} bytes", size_max)};
}

Result<std::size_t> PeekedBody::read(char* into, std::size_t size_max) {
  if (given_ == seen_.size()) return rest_ ? rest_->read(into, size_max) : std::size_t{0};
  const std::size_t count = seen_.copy(into, size_max, given_);
  given_ += count;
  if (given_ == seen_.size()) seen_.clear(), given_ = 0;
  return count;
}

}  // namespace skein
