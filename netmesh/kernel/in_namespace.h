// Does work inside another network namespace, on the calling thread.
//
// The network namespace belongs to a thread (setns(2)), so other threads notice nothing. The thread is back in its own
// when these return or throw. Sockets and threads that the work creates stay in the other one, and keep it alive.
#pragma once
#include <functional>
#include <string>

#include "events/base/result.h"

namespace skein::mesh {

Result<void> in_namespace(const std::string& netns_path, const std::function<Result<void>()>& work);
// `work` binds the namespace to a file (/proc/thread-self/ns/net), or it is gone afterwards.
Result<void> in_new_namespace(const std::function<Result<void>()>& work);

}  // namespace skein::mesh
