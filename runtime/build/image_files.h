// ImageFiles: the files of an image as a folder that can be changed, without a container and without its volumes.
//
// It is an overlay mount that belongs to no mount namespace, and lasts as long as a descriptor of this process. So an
// end of the daemon leaves nothing mounted. Threads: one owner. Errors: fault.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/build/scratch_folder.h"
#include "runtime/images/image_store.h"

namespace skein::build {

struct StepLayer {
  ByteSource archive;
  std::string files;  // the directory that it is made of, if nobody will change its files; empty: none
};

class ImageFiles {
 public:
  // `layers`: bottom first; none for an empty image. `folder` is empty.
  static Result<ImageFiles> mount(ScratchFolder folder, const std::vector<std::string>& layers);

  std::string root() const { return "/proc/self/fd/" + std::to_string(root_.get()); }
  // Ends the mount. The layer has all changes, and must not outlive this.
  StepLayer take_layer();

 private:
  ImageFiles(ScratchFolder folder, UniqueFd root) : folder_{std::move(folder)}, root_{std::move(root)} {}
  ScratchFolder folder_;
  UniqueFd root_;
};

}  // namespace skein::build
