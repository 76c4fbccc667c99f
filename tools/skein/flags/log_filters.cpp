#include "tools/skein/flags/log_filters.h"

#include <fmt/format.h>
#include <pwd.h>

#include <array>
#include <string_view>

#include "runtime/event_stream/event_filters.h"
#include "runtime/history/filter_check.h"

namespace skein::cli {
namespace {

// "root" -> "root (uid 0)"; "": this machine has no such user.
std::string principal_named(const std::string& name) {
  std::array<char, 4096> room;
  passwd entry{};
  passwd* found = nullptr;
  ::getpwnam_r(name.c_str(), &entry, room.data(), room.size(), &found);
  return found == nullptr ? "" : fmt::format("{} (uid {})", name, found->pw_uid);
}

}  // namespace

Result<std::vector<std::string>> log_filters(const std::vector<std::string>& typed) {
  constexpr std::string_view kPrincipal = "principal=";
  const auto filters = event_filters(typed);
  if (!filters) return filters.refusal();
  if (auto valid = check_filter_forms(*filters); !valid) return valid.refusal();
  std::vector<std::string> out = *filters;
  for (const std::string& filter : *filters) {
    const std::string user = filter.starts_with(kPrincipal) ? principal_named(filter.substr(kPrincipal.size())) : "";
    if (!user.empty()) out.push_back(std::string{kPrincipal} + user);
  }
  return out;
}

}  // namespace skein::cli
