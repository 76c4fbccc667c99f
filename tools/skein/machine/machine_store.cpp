#include "tools/skein/machine/machine_store.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "events/base/files.h"
#include "tools/skein/format/suggestion.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace fs = std::filesystem;
namespace {

Result<void> make_private_folder(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (!error) fs::permissions(path, fs::perms::owner_all, error);
  if (error) return Refusal{Errc::fault, "cannot make the folder " + path + ": " + error.message()};
  return {};
}

}  // namespace

std::vector<std::string> MachineStore::names() const {
  std::vector<std::string> out;
  std::error_code none;
  for (const auto& entry : fs::directory_iterator{root_ + "/machines", none})
    if (entry.is_directory(none) && fs::exists(entry.path() / "config.json", none))
      out.push_back(entry.path().filename().string());
  std::ranges::sort(out, natural_less);
  return out;
}

bool MachineStore::has(const std::string& machine) const {
  return check_name(machine) && path_exists(folder_of(machine) + "/config.json");
}

Result<MachineRecord> MachineStore::load(const std::string& machine) const {
  if (!has(machine)) {
    const std::string similar = suggestion(machine, names());
    return Refusal{Errc::not_found,
                   "Docker machine \"" + machine + "\" does not exist" + (similar.empty() ? "." : similar) +
                       " Use \"skein machine ls\" to list machines. Use \"skein machine create\" to add a "
                       "new one."};
  }
  const auto text = read_file(folder_of(machine) + "/config.json");
  if (!text) return Refusal{Errc::forbidden, "cannot read " + folder_of(machine) + "/config.json"};
  return MachineRecord::parse(*text);
}

Result<void> MachineStore::make_folder(const std::string& machine) const {
  return make_private_folder(folder_of(machine));
}

Result<void> MachineStore::forget(const std::string& machine) const {
  std::error_code error;
  fs::remove_all(folder_of(machine), error);
  if (error) return Refusal{Errc::fault, "cannot remove " + folder_of(machine) + ": " + error.message()};
  return {};
}

Result<UniqueFd> MachineStore::lock(const std::string& machine) const {
  UniqueFd folder{::open(folder_of(machine).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!folder) return Refusal{Errc::fault, "cannot open " + folder_of(machine)};
  if (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0)
    return Refusal{Errc::conflict, "another command is changing this machine; wait until it has ended"};
  return folder;
}

Result<void> MachineStore::check_name(const std::string& machine) {
  const auto is_part = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.'; };
  const bool valid = !machine.empty() && machine.size() <= 200 && std::ranges::all_of(machine, is_part) &&
                     std::isalnum(static_cast<unsigned char>(machine.front())) != 0;
  if (valid) return {};
  return invalid("Invalid hostname specified: \"" + machine +
                 "\". Allowed are letters, digits, dots and dashes, and the first must be a letter or digit");
}

}  // namespace skein::cli
