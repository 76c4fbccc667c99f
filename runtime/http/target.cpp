#include "runtime/http/target.h"

#include <algorithm>
#include <array>

#include "events/base/text.h"

namespace skein {
namespace {

constexpr std::size_t kSegmentsMax = 256;  // the name of an image has at most 128
constexpr std::size_t kParametersMax = 1000;

Refusal too_many(const std::string& what, std::size_t limit) {
  return {Errc::invalid, "too many " + what + ": the limit is " + std::to_string(limit)};
}

Result<std::string> decode(std::string_view text, bool plus_is_space) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '+' && plus_is_space) {
      out.push_back(' ');
    } else if (text[i] == '%') {
      const int byte = i + 2 < text.size() ? parse_number<unsigned char>(text.substr(i + 1, 2), 16).value_or(0) : 0;
      if (byte == 0) return Refusal{Errc::invalid, "invalid URL escape"};
      out.push_back(static_cast<char>(byte));
      i += 2;
    } else {
      out.push_back(text[i]);
    }
  }
  return out;
}

// Calls `each` with the pieces of `text` between `separator`s, until one is refused.
template <class Each>
Result<void> split(std::string_view text, char separator, const Each& each) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(separator), text.size());
    if (end > 0)
      if (auto done = each(text.substr(0, end)); !done) return done;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return {};
}

Result<void> add_pair(Query& query, std::string_view piece) {
  const std::size_t equals = std::min(piece.find('='), piece.size());
  auto key = decode(piece.substr(0, equals), true);
  auto value = decode(piece.substr(std::min(equals + 1, piece.size())), true);
  if (!key) return key.refusal();
  if (!value) return value.refusal();
  query.add(std::move(*key), std::move(*value));
  return {};
}

}  // namespace

const std::string* Query::find(std::string_view key) const {
  const auto it = std::find_if(pairs_.begin(), pairs_.end(), [&](const auto& pair) { return pair.first == key; });
  return it == pairs_.end() ? nullptr : &it->second;
}

std::string Query::get(std::string_view key) const {
  const std::string* found = find(key);
  return found ? *found : std::string{};
}

std::vector<std::string> Query::all(std::string_view key) const {
  std::vector<std::string> values;
  for (const auto& [name, value] : pairs_)
    if (name == key) values.push_back(value);
  return values;
}

bool Query::flag(std::string_view key) const {
  const std::string value = lower_case(get(key));
  const std::array<std::string_view, 5> no{"", "0", "no", "false", "none"};
  return std::find(no.begin(), no.end(), value) == no.end();
}

Result<std::optional<std::uint64_t>> Query::natural(std::string_view key) const {
  const std::string* text = find(key);
  if (!text || text->empty()) return std::optional<std::uint64_t>{};
  const auto number = parse_number<std::uint64_t>(*text);
  if (!number) return Refusal{Errc::invalid, "invalid " + std::string{key} + " '" + *text + "': not a whole number"};
  return number;
}

Result<Target> parse_target(std::string_view text) {
  if (text.empty() || text.front() != '/' || text.find('\0') != std::string_view::npos)
    return Refusal{Errc::invalid, "invalid request target"};
  text = text.substr(0, text.find('#'));
  Target target;
  target.text = text;
  const std::size_t mark = std::min(text.find('?'), text.size());
  auto path = split(text.substr(0, mark), '/', [&](std::string_view piece) -> Result<void> {
    if (target.segments.size() == kSegmentsMax) return too_many("path segments", kSegmentsMax);
    auto segment = decode(piece, false);
    if (!segment) return segment.refusal();
    target.segments.push_back(std::move(*segment));
    return {};
  });
  if (!path) return path.refusal();
  std::size_t parameters = 0;
  auto query = split(text.substr(std::min(mark + 1, text.size())), '&', [&](std::string_view piece) -> Result<void> {
    // `docker save` sends one for each image; only the size of the head limits them.
    if (!piece.starts_with("names=") && ++parameters > kParametersMax)
      return too_many("query parameters", kParametersMax);
    return add_pair(target.query, piece);
  });
  if (!query) return query.refusal();
  return target;
}

}  // namespace skein
