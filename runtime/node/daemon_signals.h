// The signals that end or reload the daemon, which its main thread takes.
#pragma once
#include <csignal>
#include <functional>

namespace skein {

inline constexpr int kShutdownSignal = SIGPWR;  // ends the daemon and stops its containers

// Blocks them in this thread and in every thread that starts later, and ignores SIGPIPE.
void block_signals();

// Calls `each_second` while it waits. Once a minute it unmaps the code that has been used, of which an idle daemon
// needs little. kShutdownSignal is returned in the place of another signal that waits with it.
int next_signal(const std::function<void()>& each_second);

}  // namespace skein
