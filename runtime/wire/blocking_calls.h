// BlockingCalls: runs those calls of a wire server that wait for the log or the disk, away from gRPC's threads.
//
// A call takes a slot and then gets a thread at once, because there are as many threads as slots. The destructor waits
// for all calls. Threads: any.
#pragma once
#include "runtime/system/work_pool.h"
#include "runtime/wire/call_slots.h"

namespace skein {

struct BlockingCalls {
  CallSlots slots;
  WorkPool threads{CallSlots::kTotal};
};

}  // namespace skein
