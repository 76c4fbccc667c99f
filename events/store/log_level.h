// Log levels: how managers of different releases share one log while a swarm is updated node by node.
//
// A release that writes new kinds of events, or gives an old kind another meaning, raises kLogLevel and says in
// level_of() which kinds need it. Managers tell the leader what they can read. Before the first record that needs a
// higher level it logs LogLevelRaised, if all of them can read that level; otherwise the record is refused with a text
// that says what to do. So no manager ever meets a record that it cannot read, and none can go back behind a raised
// level. Pure; any thread.
#pragma once
#include <cstdint>
#include <string_view>

#include "events/proto/events.pb.h"

namespace skein {

inline constexpr std::uint32_t kLogLevel = 3;  // of this release
inline constexpr std::uint32_t kFirstLogLevel = 1;
inline constexpr std::uint32_t kResolvedImagesLevel = 3;  // pins that deployments make (events/domain/image_pins.h)

std::uint32_t level_of(const Event& event);
std::uint32_t level_of_release(std::string_view version);  // what a node with this engine version can read
// Gives the event the meaning that it has in earlier releases, where a command must not be refused. False: it has none.
bool lower_to_first_level(Event& event);
void drop_resolved_image(Event& event);  // likewise for kResolvedImagesLevel: the nodes then look the name up

inline constexpr const char* kLogTooNew =
    "the managers of this swarm write a log that this version of skein cannot read; start a newer version";

}  // namespace skein
