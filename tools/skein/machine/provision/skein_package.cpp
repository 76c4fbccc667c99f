#include "tools/skein/machine/provision/skein_package.h"

#include <filesystem>
#include <mutex>

#include "tools/skein/client/subprocess.h"
#include "tools/skein/machine/provision/machine_files.h"

namespace skein::cli {
namespace fs = std::filesystem;
namespace {

constexpr std::chrono::seconds kPackMax{300};

// One that is older than the daemon beside this program was made of other sources.
std::string built_package(const std::string& programs, std::string_view prefix, std::string_view suffix) {
  std::error_code none;
  const auto built = fs::last_write_time(programs + "/skeind", none);
  for (const auto& entry : fs::directory_iterator{programs + "/../packages", none}) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(prefix) && name.ends_with(suffix) && entry.last_write_time(none) >= built)
      return entry.path().string();
  }
  return {};
}

// Machines that are made at once wait for one package.
Result<std::string> packed_again(const std::string& cache, const std::string& program) {
  static std::mutex mutex;
  const std::lock_guard lock{mutex};
  const auto ended = run({.words = {"sh", "-s", cache, program}, .input = pack_installed_script(), .limit = kPackMax});
  if (!ended) return ended.refusal();
  if (ended->code == 0) return last_line(ended->out);
  return Refusal{Errc::fault, "cannot make a package of the Skein that is installed here: " + ended->cause() +
                                  "; name one by --engine-package"};
}

}  // namespace

std::string folder_of_this_program() {
  std::error_code none;
  return fs::read_symlink("/proc/self/exe", none).parent_path().string();
}

std::string system_of_this_computer() {
  const auto ended = run({.words = {"sh", "-s"}, .input = host_setup_script() + "system_name\n"});
  return ended ? last_line(ended->out) : "";
}

Result<std::string> find_skein_package(const std::string& cache, bool prefer_archive) {
  const std::string programs = folder_of_this_program();
  std::string built = prefer_archive ? built_package(programs, "skein-" SKEIN_VERSION, kArchiveSuffix) : "";
  if (built.empty()) built = built_package(programs, "skein_" SKEIN_VERSION, ".deb");
  return built.empty() ? packed_again(cache, programs + "/skeind") : built;
}

}  // namespace skein::cli
