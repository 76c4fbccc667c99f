#include "runtime/wire/version.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <random>

#include "events/base/text.h"

namespace skein {
namespace {

std::optional<WireVersions> parse_release(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (dash == text.npos) return std::nullopt;
  const auto oldest = parse_number<int>(text.substr(0, dash)), newest = parse_number<int>(text.substr(dash + 1));
  return oldest >= 1 && newest >= oldest ? std::optional{WireVersions{*oldest, *newest}} : std::nullopt;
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
  const std::optional<WireVersions> caller = parse_release(theirs);
  if (!caller) return Refusal{Errc::failed_precondition, "the caller sent no version of the wire protocol"};
  const int both = std::min(ours.newest, caller->newest);
  if (both >= ours.oldest && both >= caller->oldest) return both;
  return Refusal{Errc::failed_precondition,
                 fmt::format("the caller uses wire protocol {}, this node {}: update {} first", to_text(*caller),
                             to_text(ours), caller->oldest > ours.newest ? "this node" : "the caller")};
}

Result<void> check_release(std::string_view node_id, std::int64_t sent_wall_ns) {
  return sent_wall_ns != 0 ? Result<void>{} : release_too_old(node_id);
}

Refusal release_too_old(std::string_view node) {
  return {Errc::failed_precondition, fmt::format("node {} runs a release before 0.3: upgrade it to 0.3 first", node)};
}

}  // namespace skein
