// Finds the files of a volume that may differ from the receiver's although their size and time are equal.
//
// No program can set a file's ctime. It changes with each write, also through a mapping if the file system has been
// flushed since the previous one. Blocks; any thread.
#pragma once
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/system/gate.h"

namespace skein {

struct PassStart {
  std::int64_t wall_ns = 0, steady_ns = 0;  // before the flush
  // Inodes by path. Renaming a folder changes no ctime of the files below it.
  std::map<std::string, ino_t> folders;
};

struct ChangedFiles {
  PassStart start;
  std::string list;                 // of regular files, relative to the folder, each ended by a null byte
  bool is_all = false;              // the previous pass is of no use, so `list` is empty
  std::uint64_t bytes = 0;          // without holes
  std::vector<std::string> sparse;  // those whose holes are worth skipping, also with `is_all`
};

// Flushes the folder's file system first. `previous`: of the last pass, if it is known and was complete.
Result<ChangedFiles> find_changed_files(const std::string& folder, const PassStart* previous,
                                        std::chrono::nanoseconds margin, const Gate& gate);

}  // namespace skein
