#include "runtime/containers/processes/sealed_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "events/base/files.h"

namespace skein {
namespace {

std::string version_of_file(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("{} {} {}.{}", info.st_dev, info.st_ino, info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
}

// A script is not copied, because it may look for other files beside its own.
UniqueFd sealed_copy_of(const std::string& path) {
  const std::string bytes = ::access(path.c_str(), X_OK) == 0 ? read_text(path) : std::string{};
  if (!bytes.starts_with("\177ELF")) return {};
  UniqueFd memory{::memfd_create("crun", MFD_CLOEXEC | MFD_ALLOW_SEALING)};
  if (!memory || !write_all(memory.get(), bytes)) return {};
  constexpr int kSeals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
  if (::fcntl(memory.get(), F_ADD_SEALS, kSeals) != 0 || ::fcntl(memory.get(), F_GET_SEALS) != kSeals) return {};
  return memory;  // with vm.memfd_noexec it would have one more seal, and could not be executed
}

// Each descriptor has a folder, so that a new copy does not change the link to one that is in use. Without a link, the
// name of a process is the descriptor's number.
std::string path_of_copy(const UniqueFd& memory, const std::string& program, const std::string& links) {
  namespace fs = std::filesystem;
  const std::string target = fmt::format("/proc/{}/fd/{}", ::getpid(), memory.get());
  const fs::path link = fs::path{links} / std::to_string(memory.get()) / fs::path{program}.filename();
  std::error_code error;
  fs::create_directories(link.parent_path(), error);
  fs::remove(link, error);
  fs::create_symlink(target, link, error);
  return error ? target : link.string();
}

}  // namespace

std::shared_ptr<const SealedProgram::Copy> SealedProgram::current() const {
  std::string version = version_of_file(path_);
  if (auto known = copy_.get(); known && known->version == version) return known;
  UniqueFd memory = sealed_copy_of(path_);
  std::string path = memory ? path_of_copy(memory, path_, links_) : path_;
  auto made = std::make_shared<const Copy>(Copy{std::move(path), std::move(version), std::move(memory)});
  copy_.set_shared(made);
  return made;
}

}  // namespace skein
