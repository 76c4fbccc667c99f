// CopiedEntries: checks that the archive of a `cp` out of a container has only the file or folder that was asked for.
// The container's node makes that archive, and must not choose which files the receiver writes.
// Threads: one owner. Errors: invalid, naming the entry.
#pragma once
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>

#include "events/base/result.h"
#include "runtime/images/image_store.h"

struct archive_entry;

namespace skein {

class CopiedEntries {
 public:
  static constexpr std::size_t kLinksMax = 1'000'000;  // symbolic ones

  explicit CopiedEntries(const std::string& path);  // in the container

  // Refused: the entry, or the target of a hard link, is outside that name, or behind a symbolic link of the archive.
  Result<void> check(struct archive_entry* entry);

 private:
  Result<std::string> checked_name(const std::string& path) const;

  std::string top_;                        // empty: the content of a folder was asked for
  std::unordered_set<std::size_t> links_;  // hashes of their names
};

// Writes the archive anew, so that no other reader of tar finds entries that the check has not seen. After a refusal
// it has no end.
Result<void> pass_copied_archive(const std::string& path, const ByteSource& archive,
                                 const std::function<bool(std::string_view)>& sink);

}  // namespace skein
