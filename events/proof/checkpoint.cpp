#include "events/proof/checkpoint.h"

#include <optional>

#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein {
namespace {

// Removes the first line from `text` and returns it without its newline; nullopt: there is no complete line.
std::optional<std::string_view> take_line(std::string_view& text) {
  const std::size_t end = text.find('\n');
  if (end == text.npos) return std::nullopt;
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(end + 1);
  return line;
}

std::optional<std::uint64_t> tree_size(std::string_view digits) {
  const auto size = parse_number<std::uint64_t>(digits);
  return size && std::to_string(*size) == digits ? size : std::nullopt;
}

}  // namespace

std::string Checkpoint::text() const {
  return origin + "\n" + std::to_string(head.size) + "\n" + base64(view(head.root)) + "\n";
}

Result<Checkpoint> Checkpoint::parse(std::string_view text) {
  const auto origin = take_line(text);
  const auto size = take_line(text);
  const auto root = take_line(text);
  const auto leaves = size ? tree_size(*size) : std::nullopt;
  const auto bytes = root ? from_base64(*root) : std::nullopt;
  const auto digest = bytes ? digest_of(*bytes) : std::nullopt;
  if (!origin || origin->empty() || !leaves || !digest)
    return invalid("this is not a log head: expected three lines with origin, size and root");
  return Checkpoint{std::string{*origin}, {*leaves, *digest}};
}

}  // namespace skein
