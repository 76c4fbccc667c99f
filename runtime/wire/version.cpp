#include "runtime/wire/version.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <random>

namespace skein {
namespace {

std::optional<WireVersions> parse(std::string_view text) {
  WireVersions out;
  const char* const end = text.data() + text.size();
  const auto [dash, bad_oldest] = std::from_chars(text.data(), end, out.oldest);
  if (bad_oldest != std::errc{} || dash == end || *dash != '-') return std::nullopt;
  const auto [rest, bad_newest] = std::from_chars(dash + 1, end, out.newest);
  if (bad_newest != std::errc{} || rest != end || out.oldest < 1 || out.newest < out.oldest) return std::nullopt;
  return out;
}

}  // namespace

const std::string& process_token() {
  static const std::string token = [] {
    std::random_device random;
    return std::to_string(std::uniform_int_distribution<unsigned long long>{}(random));
  }();
  return token;
}

std::string to_text(const WireVersions& versions) { return fmt::format("{}-{}", versions.oldest, versions.newest); }

Result<int> agree(const WireVersions& ours, std::string_view theirs) {
  const std::optional<WireVersions> caller = parse(theirs);
  if (!caller) return Refusal{Errc::failed_precondition, "the caller sent no version of the wire protocol"};
  const int both = std::min(ours.newest, caller->newest);
  if (both >= ours.oldest && both >= caller->oldest) return both;
  return Refusal{Errc::failed_precondition,
                 fmt::format("the caller uses wire protocol {}, this node {}: update {} first", to_text(*caller),
                             to_text(ours), caller->oldest > ours.newest ? "this node" : "the caller")};
}

Result<void> check_release(std::string_view node_id, std::int64_t sent_wall_ns) {
  if (sent_wall_ns != 0) return {};
  return Refusal{Errc::failed_precondition,
                 fmt::format("node {} runs a release before 0.3: upgrade it to 0.3 first", node_id)};
}

}  // namespace skein
