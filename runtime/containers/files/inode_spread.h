// Speeds up the creation of containers' files on ext4 without a journal.
//
// There, the search for a free inode passes over all recently freed ones of its block group. A container has more than
// 30 inodes, and those of sibling folders share a group. So each start would pay for all recent removals.
#pragma once
#include <string>

namespace skein {

// On such a file system, marks the folder as `chattr +T` does: its subfolders are placed in different groups.
// Failures are ignored.
void spread_subfolders(const std::string& folder);

}  // namespace skein
