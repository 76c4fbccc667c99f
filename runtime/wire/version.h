// The wire's protocol version: every call says which ones its caller speaks, the called one picks.
//
// Rule: each release has a version of its own, and also speaks that of the previous release, so a swarm can be upgraded
// node by node. The newest version that both speak holds for the call; if there is none the call is refused, with a
// text that says which side to update. What two releases may do together follows from the log's level alone
// (events/store/log_level.h). Pure: any thread.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein {

struct WireVersions {
  int oldest = 1;
  int newest = 1;
};
inline constexpr WireVersions kWireVersions{1, 2};
inline constexpr const char* kAddressKey = "skein-address";  // metadata of Deliver: host:port of the calling manager
inline constexpr const char* kNodeKey = "skein-node";        // metadata of AttendFor: the id of the agent's node
inline constexpr const char* kVersionsKey = "skein-wire";    // metadata: "1-2" from the caller, "2" from the called
inline constexpr const char* kClockKey = "skein-clock";  // metadata of answers: the called node's time, ns since 1970
inline constexpr const char* kProcessKey = "skein-process";  // metadata of Trust's answer: process_token()
inline constexpr const char* kDirectKey = "skein-direct";    // metadata of Deliver's answer: a DirectTicket

// Differs between processes. A caller finds out by it that an address, for example behind NAT, leads to itself.
const std::string& process_token();

std::string to_text(const WireVersions& versions);
// failed_precondition: none in common, or the caller said none.
Result<int> agree(const WireVersions& ours, std::string_view theirs);
// Version 1 also stands for releases before the previous one. They send no clock with their messages, and are refused.
Result<void> check_release(std::string_view node_id, std::int64_t sent_wall_ns);
Refusal release_too_old(std::string_view node);

}  // namespace skein
