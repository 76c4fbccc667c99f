#include "runtime/containers/processes/sealed_program.h"

#include <unistd.h>

#include <filesystem>

#include "events/base/files.h"
#include "runtime/containers/processes/program_files.h"

namespace skein {
namespace {

// A script is not copied, because it may look for other files beside its own.
UniqueFd sealed_copy_of(const std::string& path) {
  const std::string bytes = ::access(path.c_str(), X_OK) == 0 ? read_text(path) : std::string{};
  return bytes.starts_with("\177ELF") ? sealed_file("crun", bytes) : UniqueFd{};
}

// Each descriptor has a folder, so that a new copy does not change the link to one that is in use. Without a link, the
// name of a process is the descriptor's number.
std::string path_of_copy(const UniqueFd& memory, const std::string& program, const std::string& links) {
  namespace fs = std::filesystem;
  const std::string target = path_of_descriptor(memory.get());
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
