// JobClass: which actors a busy process runs first (run_queue.h). See spawn_in_class.h.
//
// Heartbeats and the answers to commands must not wait for other actors: they are urgent. A leader has thousands of
// node actors, whose steps write to sockets. They are bulk: while they wait, more changes gather for each write.
#pragma once
#include <cstdint>

namespace skein {

enum class JobClass : std::uint8_t { ordinary, urgent, bulk };

}  // namespace skein
