// Notes where a plain volume has been on a disk that the user has mounted: on the folder of all volumes, on its own
// folder, or on its _data. Without that disk, the path leads to an empty folder or to an old copy.
//
// `root`: the folder of all volumes. The notes are empty files, <root>.disks/PLACE-NAME; one that cannot be written is
// left out. Threads: any.
#pragma once
#include <string>

namespace skein {

void note_volume_disks(const std::string& root, const std::string& name);  // adds those that are mounted
void forget_volume_disks(const std::string& root, const std::string& name);
bool lacks_volume_disk(const std::string& root, const std::string& name);

}  // namespace skein
