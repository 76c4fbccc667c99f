// ScratchFolder: a temporary folder of a build, which only root can enter. The destructor removes it with its content.
//
// Threads: one owner. Errors: fault.
#pragma once
#include <string>
#include <string_view>
#include <utility>

#include "events/base/result.h"
#include "runtime/images/store/layer_writer.h"

namespace skein::build {

class ScratchFolder {
 public:
  static Result<ScratchFolder> make(std::string path);  // also creates the folders above it
  ScratchFolder(ScratchFolder&& other) noexcept : path_{std::exchange(other.path_, {})} {}
  ScratchFolder& operator=(ScratchFolder&&) = delete;
  ~ScratchFolder();

  const std::string& path() const { return path_; }
  // Both create an entry directly in it, and return its whole path.
  Result<std::string> add_folder(const std::string& name, mode_t mode = 0755, images::Owner owner = {}) const;
  Result<std::string> add_file(const std::string& name, std::string_view content, mode_t mode,
                               images::Owner owner = {}) const;

 private:
  explicit ScratchFolder(std::string path) : path_{std::move(path)} {}
  std::string path_;
};

}  // namespace skein::build
