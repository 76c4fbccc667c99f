// The result of a streaming response that has an end, and was stopped before it.
#pragma once
#include "events/base/result.h"

namespace skein {

// The response then breaks off, so the client does not take it for complete.
inline Refusal stream_cut() {
  return {Errc::unavailable, "the daemon is stopping, or this node is no longer a manager"};
}

}  // namespace skein
