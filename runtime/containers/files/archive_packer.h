// ArchivePacker: writes a file, or a directory with everything below it, as a tar stream (pax).
//
// For layers, overlayfs's marks for deleted files become whiteouts (OCI image-spec 1.0, "Representing Changes"). Names
// are written byte for byte, independent of the locale. Sockets, and files that are removed meanwhile, are left out.
// The end of the archive is written only if all is complete, so that no reader accepts a part. Deep folders use heap
// memory, not the stack, because containers choose the depth. Threads: one owner. Errors: fault, naming the file.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

struct archive;
struct archive_entry;
struct stat;

namespace skein {

namespace images {
class TarReader;
}

class ArchivePacker {
 public:
  using Sink = std::function<bool(std::string_view)>;  // false: the reader has gone

  struct Rules {
    bool as_layer = false;
    std::function<bool(const std::string& shown)> leaves_out = {};  // skips the entry and everything below it
    bool keeps_links = false;                                       // writes hard links as such; layers always do
    bool all_attributes = false;  // also user attributes and ACLs, not only capabilities
  };
  explicit ArchivePacker(const Sink& sink) : ArchivePacker{sink, Rules{}} {}
  ArchivePacker(const Sink& sink, Rules rules);  // the sink outlives this
  ~ArchivePacker();
  ArchivePacker(const ArchivePacker&) = delete;
  ArchivePacker& operator=(const ArchivePacker&) = delete;

  // Adds the entry `name` of the directory `folder` under the name `shown`.
  Result<void> add(int folder, const std::string& name, const std::string& shown);
  // Adds the content of the directory without the directory itself.
  Result<void> add_content(int folder);
  Result<void> add_read(struct archive_entry* entry, images::TarReader& reader);  // its current one, without holes
  Result<void> finish();

 private:
  struct OpenFolder;
  Result<void> add_open();
  Result<void> write_whiteout(const std::string& shown);
  const std::string* linked_of(const struct stat& info) const;  // the name under which a hard-linked file was written
  Result<void> add_one(int folder, const std::string& name, const std::string& shown);
  Result<void> write_entry(const struct stat& info, int folder, const std::string& name, const UniqueFd& file,
                           const std::string& shown);
  Result<void> copy(int file, const std::string& shown);
  Refusal broken(const std::string& what);

  struct archive* const archive_;
  const Rules rules_;
  std::map<std::pair<dev_t, ino_t>, std::string> linked_;  // files with several names: the first one written
  std::vector<std::unique_ptr<OpenFolder>> open_;          // folders with entries left to write, innermost last
};

}  // namespace skein
