// Asks whether a machine's kernel answers a TCP connection, whether or not its daemon runs. Blocks; any thread.
#pragma once
#include <chrono>
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "runtime/volumes/peers/transfer_program.h"

namespace skein {

// `hosts` are its IP addresses. answers: one connection was accepted or reset. silent: no answer in time, no route, or
// a refusal by ICMP, which a firewall may send. unknown: this machine lacks the resources to ask.
MachineAnswer probe_machine(const std::vector<std::string>& hosts, std::chrono::nanoseconds timeout,
                            int port = kVolumePort);

}  // namespace skein
