#include "tools/skein/client/backup_key.h"

#include <fcntl.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "events/base/files.h"
#include "events/base/ids.h"
#include "events/base/text_file.h"
#include "events/base/unique_fd.h"
#include "runtime/system/system_ports.h"

namespace skein::cli {
namespace {

constexpr std::size_t kBackupKeyMin = 16, kBackupKeyMax = 1024;

// A service of systemd has no variable HOME.
std::string home_by_user_database() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> room{};
  ::getpwuid_r(::geteuid(), &entry, room.data(), room.size(), &found);
  return found != nullptr ? found->pw_dir : "";
}

}  // namespace

Result<std::string> default_backup_key_file(const Terminal& console) {
  std::string folder = console.environment("XDG_CONFIG_HOME");
  if (!folder.starts_with('/')) {
    std::string home = console.environment("HOME");
    if (!home.starts_with('/')) home = home_by_user_database();
    if (home.empty()) return invalid("this user has no home folder for the key of backups; give --key-file");
    folder = home + "/.config";
  }
  return folder + "/skein/backup.key";
}

Result<std::string> read_backup_key(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return Refusal{Errc::not_found, path + " does not exist"};
  const Result<std::string> text = read_text_file(path);
  if (!text) return invalid(text.refusal().text);
  const std::string key = text->substr(0, text->find_last_not_of(" \t\n") + 1);
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (key.size() < kBackupKeyMin || key.size() > kBackupKeyMax || !std::ranges::all_of(key, is_visible))
    return invalid(path + " is not a key: it must be one line of 16 to 1024 ASCII characters without blanks");
  return key;
}

Result<std::string> create_backup_key(const std::string& path) {
  std::error_code ignored;  // open() reports it
  std::filesystem::create_directories(std::filesystem::path{path}.parent_path(), ignored);
  const auto failed = [&path] {
    return Refusal{Errc::fault, "cannot write the key of backups to " + path + ": " +
                                    std::generic_category().message(errno) + "; --key-file names another place"};
  };
  const UniqueFd file{::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return failed();
  SystemRng rng;
  std::string key = "skein-backup-" + random_id(rng);
  if (!write_all(file.get(), key + "\n") || ::fsync(file.get()) != 0) {
    const Refusal why = failed();
    ::unlink(path.c_str());
    return why;
  }
  if (const Result<void> flushed = flush_folder_of(path); !flushed) return flushed.refusal();
  return key;
}

}  // namespace skein::cli
