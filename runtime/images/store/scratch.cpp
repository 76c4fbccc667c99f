#include "runtime/images/store/scratch.h"

#include <filesystem>
#include <system_error>

#include "runtime/images/store/files.h"

namespace skein::images {

ScratchPath::~ScratchPath() {
  if (path_.empty()) return;
  std::error_code ignored;  // a stray that cannot be removed now is removed on the next open
  std::filesystem::remove_all(path_, ignored);
}

Result<void> Scratch::empty() {
  if (auto made = make_directory(directory_); !made) return made;
  std::error_code error;  // the folder itself stays: a full disk may have no space for a new one
  for (const auto& stray : std::filesystem::directory_iterator{directory_, error}) {
    std::filesystem::remove_all(stray.path(), error);
    if (error) break;
  }
  return error ? disk_fault("empty " + directory_, error.value()) : Result<void>{};
}

ScratchPath Scratch::path(const char* kind) {
  return ScratchPath{directory_ + "/" + kind + "-" + std::to_string(next_.fetch_add(1))};
}

}  // namespace skein::images
