// Files of a container, in and out as tar archives (docker cp).
//
// `root` shows the container's files (FileView::path). Paths are looked up as the container would, and no link in
// it leads out of it: openat2(2) with RESOLVE_IN_ROOT. Threads: any; calls block while they copy.
// Errors: not_found "Could not find the file x in container", invalid for what is no directory, no archive or
// read-only.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/store/layer_writer.h"

namespace skein {

struct PathStat {
  std::string name;  // the last part of the path
  std::uint64_t size = 0;
  std::uint32_t mode = 0;  // as stat(2) has it
  WallTime modified;
  std::string link_target;  // of a symbolic link: where it leads in the end, absolute
};

// "/a/b/" gives "b"; "/a/b/." gives ".", which stands for the content. "/" is itself, and "./" is its content.
std::string name_in_archive(const std::string& path);
Result<PathStat> stat_path(const std::string& root, const std::string& path);
// One entry named as the path's last part, with everything below it; of "dir/." only what is in the directory. `sink`
// returns false when nobody reads any more. If `check` refuses, the archive gets no end.
Result<void> read_files(const std::string& root, const std::string& path,
                        const std::function<bool(std::string_view)>& sink,
                        const std::function<Result<void>()>& check = {});
// Into the directory at `path`. The archive may be compressed: gzip, bzip2, xz, zstd.
Result<void> write_files(const std::string& root, const std::string& path, const ByteSource& archive,
                         images::OverRules rules = {});

}  // namespace skein
