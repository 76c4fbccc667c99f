// FileView: a container's files as one directory of this process, as long as the view exists.
//
// For a running container: the files that its processes see. For a stopped one: its root file system with its volumes
// and binds, mounted in a mount namespace of its own (moby: daemon/containerfs_linux.go), without its tmpfs mounts.
// Invariant: the files stay accessible when the container ends. Its removal deletes them: see check_whole().
// Threads: any. Errors: fault, naming the mount.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/system/process.h"

namespace skein {

struct ViewedMount {
  std::string target;  // inside the container
  UniqueFd source;     // a file or directory
  bool read_only = false;
  bool recursive = true;  // includes mounts below it
};

class FileView {
 public:
  explicit FileView(std::string path) : path_{std::move(path)} {}

  static Result<FileView> of_process(const ProcessName& process);
  // A read-only view of a container's directory: the files of its image, with or without its changes, and no mounts.
  static Result<FileView> of_layers(const std::string& dir, bool with_changes);
  static Result<FileView> of_root(const std::string& root, bool read_only, std::vector<ViewedMount> mounts);

  const std::string& path() const { return path_; }
  // `source` is released after the view's mounts have ended.
  void keep(std::shared_ptr<void> source) { source_ = std::move(source); }
  void depends_on(std::shared_ptr<const std::atomic<bool>> is_removed) { is_removed_ = std::move(is_removed); }
  // For the end of a copy. Refused: the container's removal has begun, so files may have been missed.
  Result<void> check_whole() const;

 private:
  FileView(UniqueFd space, UniqueFd root);

  std::shared_ptr<void> source_;
  std::shared_ptr<const std::atomic<bool>> is_removed_;
  UniqueFd space_, root_;
  std::string path_;
};

}  // namespace skein
