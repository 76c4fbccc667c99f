// JobClass: which actors a busy process runs first (run_queue.h). An actor sets its own, before it handles a message.
//
// Heartbeats and the answers to commands must not wait for other actors: they are urgent. A leader has thousands of
// node actors, whose steps write to sockets. They are bulk: while they wait, more changes gather for each write.
#pragma once
#include <cstdint>

namespace caf {
class abstract_actor;
}

namespace skein {

enum class JobClass : std::uint8_t { ordinary, urgent, bulk };

void set_job_class(caf::abstract_actor& self, JobClass kind);  // defined in caf_system.cpp

}  // namespace skein
