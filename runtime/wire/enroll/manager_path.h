// ManagerPath: what a machine finds on its way to a manager: whether the name resolves, whether somebody answers on the
// port, who that is, how large packets may be, and how far the two clocks are apart.
//
// It asks only what anybody may ask (Enroll.Trust), shows no token, and trusts nothing that it hears.
// Threads: any. Blocks: 3 seconds for each thing that does not answer, and as long as try_packets().
#pragma once
#include <chrono>
#include <optional>
#include <string>

#include "events/base/clock.h"
#include "runtime/wire/enroll/packet_path.h"

namespace skein {

struct ManagerPath {
  enum class Answer : unsigned char {
    manager,
    unknown_name,
    unreachable,  // says a router, or this machine's kernel
    refused,      // nothing listens there
    silent,
    stalled,       // takes connections, then says nothing
    docker_swarm,  // a manager of dockerd
    other,         // something else
  } answer = Answer::silent;
  std::string host, port;
  std::string address;  // which the name stands for
  std::string detail;   // the resolver's or the kernel's word
  PacketPath packets;   // measured only if somebody is silent
  // The manager's clock is so much ahead of this machine's, at least: the time that the answer took counts as nothing.
  std::optional<std::chrono::nanoseconds> clock_ahead;
};

// `addr`: "HOST:PORT", "[fd00::1]:2377".
ManagerPath look_at_manager(const std::string& addr, const Clock& clock);

}  // namespace skein
