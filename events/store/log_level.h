// Log levels: the one rule by which two releases share a swarm while it is upgraded node by node.
//
// A release that writes new kinds of events, or gives an old kind another meaning, raises kLogLevel and says in
// level_of() which kinds need it. Managers tell the leader what they can read. Before the first record that needs a
// higher level it logs LogLevelRaised, if all of them can read that level; otherwise the record is refused with a text
// that says what to do. So no manager ever meets a record that it cannot read, and none can go back behind a raised
// level. A stored log may have any lower level. Pure; any thread.
#pragma once
#include <cstdint>

#include "events/proto/events.pb.h"

namespace skein {

inline constexpr std::uint32_t kLogLevel = 3;          // of this release
inline constexpr std::uint32_t kPreviousLogLevel = 2;  // every peer reads it: the wire refuses older releases
inline constexpr std::uint32_t kFirstLogLevel = 1;
inline constexpr std::uint32_t kResolvedImagesLevel = 3;  // pins that deployments make (events/domain/image_pins.h)

std::uint32_t level_of(const Event& event);
std::uint32_t readable_level(const NodeDescription& node);
// Removes the parts of an event that need more than kPreviousLogLevel, and that the cluster can do without.
void drop_optional_parts(Event& event);

inline constexpr const char* kLogTooNew =
    "the managers of this swarm write a log that this version of skein cannot read; start a newer version";

}  // namespace skein
