#include "runtime/build/image_files.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>

#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/overlay_redirects.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/byte_pipe.h"
#include "runtime/images/store/files.h"
#include "runtime/system/work_pool.h"

namespace skein::build {
namespace {

// Moves the calling thread into a mount namespace of its own. The layers have short names relative to "lower", because
// the options must fit into a page. Without "volatile", the end of the mount would flush the whole disk.
Result<UniqueFd> mount_overlay(const std::string& folder, std::size_t layers) {
  std::string options = std::string{kPlainOverlay} + ",volatile,upperdir=../upper,workdir=../work,lowerdir=";
  while (layers-- > 0) options += std::to_string(layers) + (layers > 0 ? ":" : "");
  if (::unshare(CLONE_FS | CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
      ::chdir((folder + "/lower").c_str()) != 0 || ::mount("overlay", "../merged", "overlay", 0, options.c_str()) != 0)
    return images::disk_fault("mount the files of the image", errno);
  UniqueFd root = open_in_root("../merged", "/", O_PATH | O_DIRECTORY);
  if (!root || ::umount2("../merged", MNT_DETACH) != 0) return images::disk_fault("open the files of the image", errno);
  return root;
}

Result<void> pack_layer(const std::string& upper, const ArchivePacker::Sink& sink) {
  const UniqueFd folder = open_in_root(upper, "/", O_RDONLY | O_DIRECTORY);
  ArchivePacker packer{sink, {.as_layer = true}};
  auto added = packer.add_content(folder.get());
  return added ? packer.finish() : added;
}

}  // namespace

Result<ImageFiles> ImageFiles::mount(ScratchFolder folder, const std::vector<std::string>& layers) {
  for (const char* name : {"upper", "lower", "work", "merged"})
    if (auto made = folder.add_folder(name); !made) return made.refusal();
  if (auto linked = link_layers(folder.path(), layers); !linked) return linked.refusal();
  Result<UniqueFd> root = open_in_root(folder.path(), "/upper", O_PATH | O_DIRECTORY);
  if (!layers.empty()) on_scratch_thread([&] { root = mount_overlay(folder.path(), layers.size()); });
  if (!root) return root.refusal();
  return ImageFiles{std::move(folder), *std::move(root)};
}

StepLayer ImageFiles::take_layer() {
  root_ = UniqueFd{};
  const std::string upper = folder_.path() + "/upper";
  return {images::piped([upper](const ArchivePacker::Sink& sink) { return pack_layer(upper, sink); }), upper};
}

}  // namespace skein::build
