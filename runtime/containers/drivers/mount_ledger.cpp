#include "runtime/containers/drivers/mount_ledger.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string_view>

#include "events/base/files.h"
#include "runtime/containers/drivers/volume_records.h"

namespace skein {
namespace {

constexpr std::array<std::string_view, 3> kStateExtensions{".held", ".due", ".unsure"};  // in the order of State

// Neither name in the file contains a line break.
std::optional<LedgerEntry> read_ledger_entry(const std::filesystem::path& path) {
  const auto* const extension = std::ranges::find(kStateExtensions, path.extension().string());
  if (extension == kStateExtensions.end()) return std::nullopt;
  const std::string stem = path.stem(), names = read_text(path);
  const std::size_t line_end = names.find('\n');
  if (line_end == std::string::npos) return std::nullopt;
  return LedgerEntry{stem.substr(0, stem.find('-')), stem.substr(stem.rfind('-') + 1), names.substr(0, line_end),
                     names.substr(line_end + 1), static_cast<LedgerEntry::State>(extension - kStateExtensions.begin())};
}

}  // namespace

std::string MountLedger::path_of(const LedgerEntry& entry, LedgerEntry::State state) const {
  return folder_ + "/" + entry.user + "-" + volume_key(entry.volume) + "-" + entry.id +
         std::string{kStateExtensions.at(static_cast<std::size_t>(state))};
}

std::vector<LedgerEntry> MountLedger::matching(const std::string& part) const {
  std::vector<LedgerEntry> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at{folder_, error}, end; !error && at != end; at.increment(error))
    if (at->path().native().find(part, folder_.size()) != std::string::npos)
      if (std::optional<LedgerEntry> entry = read_ledger_entry(at->path())) entries.push_back(*std::move(entry));
  return entries;
}

std::vector<LedgerEntry> MountLedger::of_user(const std::string& user) const { return matching("/" + user + "-"); }

std::vector<LedgerEntry> MountLedger::of_volume(const std::string& name) const {
  return matching("-" + volume_key(name) + "-");
}

Result<void> MountLedger::add(const LedgerEntry& entry) const {
  std::error_code ignored;  // replace_file() reports it
  std::filesystem::create_directories(folder_, ignored);
  return replace_file(path_of(entry, entry.state), entry.driver + "\n" + entry.volume);
}

Result<void> MountLedger::set_state(LedgerEntry& entry, LedgerEntry::State state) const {
  std::error_code error;
  std::filesystem::rename(path_of(entry, entry.state), path_of(entry, state), error);
  if (error) return Refusal{Errc::fault, "cannot rename a file in " + folder_ + ": " + error.message()};
  entry.state = state;
  return {};
}

void MountLedger::erase(const LedgerEntry& entry) const {
  std::error_code ignored;
  std::filesystem::remove(path_of(entry, entry.state), ignored);
}

}  // namespace skein
