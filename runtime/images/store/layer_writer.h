// LayerWriter: carries out the entries of a layer's tar in a directory, in the form overlayfs reads.
//
// Is: files, folders, links, devices with owner, mode, times and attributes; OCI whiteouts (image-spec 1.0,
// "Representing Changes") turned into overlayfs's. Is not: decompression or digests (layer_store.h). Invariants:
// nothing outside the directory changes; attributes that steer overlayfs are never taken from an archive. Threads: one
// owner. Errors: Errc::invalid for an evil or malformed entry, fault for the disk.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "runtime/images/store/layer_tree.h"

struct archive_entry;

namespace skein::images {

class TarReader;

struct Owner {
  uid_t uid = 0;
  gid_t gid = 0;
};

// How an archive is unpacked over a directory in use.
struct OverRules {
  bool keep_kinds = false;       // a directory is not replaced by a file, nor a file by a directory
  std::optional<Owner> owner{};  // of everything that is unpacked; unset: as the archive says
  std::string shown{};           // the directory's name in error messages
  bool confine = false;          // "../x" means x, instead of being refused
  bool keep_mounts = false;      // a mounted file is not replaced: in another mount namespace, that would detach it
};

class LayerWriter {
 public:
  // `files`: a directory with the files of the archive, which nobody will change. They are linked if that is possible.
  static Result<LayerWriter> make(const std::string& directory, const std::string& files = {});
  // Into a directory that is there and in use: names mean themselves, there are no whiteouts; nothing is flushed.
  static Result<LayerWriter> over(const std::string& directory, OverRules rules = {});
  Result<void> write(struct archive_entry* entry, TarReader& content);
  Result<void> finish();                                    // folders' times; flushes everything
  std::uint64_t size_bytes() const { return size_bytes_; }  // of files and symbolic links, hard links once

 private:
  Result<LayerPath> path_of(struct archive_entry* entry) const;
  LayerWriter(LayerTree tree, std::optional<OverRules> over) : tree_{std::move(tree)}, over_{std::move(over)} {}
  Owner owner_of(struct archive_entry* entry) const;
  Result<void> may_replace(int folder, const LayerPath& path, bool by_folder) const;
  Result<void> whiteout(int folder, const LayerPath& path);
  Result<void> add(int folder, const LayerPath& path, struct archive_entry* entry, TarReader& content);
  Result<void> add_folder(int folder, const LayerPath& path, struct archive_entry* entry);
  Result<void> add_file(int folder, const LayerPath& path, struct archive_entry* entry, TarReader& content);
  void link_files(const std::string& directory, const std::string& files);
  bool link_from_files(int folder, const LayerPath& path) const;
  Result<void> add_hard_link(int folder, const LayerPath& path, struct archive_entry* entry);
  Result<void> add_symbolic_link(int folder, const LayerPath& path, struct archive_entry* entry);
  Result<void> add_node(int folder, const LayerPath& path, struct archive_entry* entry);

  // Set last: adding entries changes a folder's time, and they would inherit its default ACL.
  struct FolderEnding {
    std::string path;
    timespec mtime;
    std::string default_acl;
  };

  LayerTree tree_;
  std::optional<OverRules> over_;  // unset: a layer
  std::optional<LayerTree> files_;
  std::uint64_t size_bytes_ = 0;
  std::vector<FolderEnding> folders_;
};

}  // namespace skein::images
