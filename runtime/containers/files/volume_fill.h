// Fills an empty volume with a folder of an image, so that an interrupted copy leaves no partial content.
//
// The files are copied into a folder of their own in the volume, `.skein-filling-RANDOM`. It is then renamed to
// `.skein-filled`, and its entries are moved up. The next call repeats an interrupted copy, and completes an
// interrupted move. Nodes that share a file system may fill one volume at once. As in tree_copy.h, no link is followed
// and no existing entry is changed. Threads: any. Errors: fault.
#pragma once
#include "events/base/files.h"
#include "events/base/result.h"

namespace skein {

// Also gives the volume the owner and mode of `source`. Leaves a volume alone that has other entries.
// With a flush, which covers the whole file system, a power failure leaves no partial content either.
Result<void> fill_volume(int source, int volume, Flush flush = Flush::none);

}  // namespace skein
