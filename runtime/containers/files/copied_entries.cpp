#include "runtime/containers/files/copied_entries.h"

#include <archive_entry.h>
#include <fmt/format.h>

#include <filesystem>

#include "events/base/text_encoding.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/container_files.h"
#include "runtime/images/archive/tar_reader.h"

namespace skein {
namespace {

Refusal foreign_entry(const std::string& path) {
  return invalid(fmt::format("the node has sent {:?}, which was not asked for", bounded_text(path, 200)));
}

}  // namespace

CopiedEntries::CopiedEntries(const std::string& path) : top_{name_in_archive(path)} {
  if (top_ == "." || top_ == "/") top_.clear();
}

// "./a//b/" gives "/a/b".
Result<std::string> CopiedEntries::checked_name(const std::string& path) const {
  std::string name;
  for (const std::filesystem::path& part : std::filesystem::path{path}.relative_path()) {
    if (part.empty() || part == ".") continue;
    const bool is_outside = part == ".." || (name.empty() && !top_.empty() && part != top_);
    if (is_outside || links_.contains(std::hash<std::string>{}(name))) return foreign_entry(path);
    name += "/" + part.string();
  }
  if (name.empty() && !top_.empty()) return foreign_entry(path);
  return name;
}

Result<void> CopiedEntries::check(struct archive_entry* entry) {
  const std::hash<std::string> hash;
  const std::string path = images::entry_path(entry);
  const Result<std::string> name = checked_name(path);
  if (!name) return name.refusal();
  const bool replaces_target = name->empty() && ::archive_entry_filetype(entry) != AE_IFDIR;
  if (replaces_target || links_.contains(hash(*name))) return foreign_entry(path);
  bool is_link = ::archive_entry_filetype(entry) == AE_IFLNK;
  if (images::entry_is_hard_link(entry)) {
    const Result<std::string> target = checked_name(images::entry_link_target(entry));
    if (!target) return target.refusal();
    is_link = is_link || links_.contains(hash(*target));
  }
  if (is_link) links_.insert(hash(*name));
  if (links_.size() <= kLinksMax) return {};
  return invalid(fmt::format("a copy can have at most {} symbolic links", kLinksMax));
}

Result<void> pass_copied_archive(const std::string& path, const ByteSource& archive,
                                 const std::function<bool(std::string_view)>& sink) {
  CopiedEntries entries{path};
  images::TarReader reader{archive};
  ArchivePacker packer{sink};
  for (;;) {
    const Result<struct archive_entry*> entry = reader.next();
    if (!entry) return entry.refusal();
    if (*entry == nullptr) break;
    if (Result<void> asked = entries.check(*entry); !asked) return asked;
    if (Result<void> added = packer.add_read(*entry, reader); !added) return added;
  }
  // Only the end of the stream shows that all has arrived.
  for (std::string rest(4096, '\0');;) {
    const Result<std::size_t> count = archive(rest.data(), rest.size());
    if (!count) return count.refusal();
    if (*count == 0) return packer.finish();
  }
}

}  // namespace skein
