// Tags: names for moments of the log. Part of the cluster aggregate: Cluster.tags, sorted by name.
//
//   CreateTag -> TagCreated
//   RemoveTag -> TagRemoved
//
// A tag never moves. While it exists, the records, secrets and images of its moment are kept. Pure: any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::tags {

inline constexpr int kTagsMax = 100;
inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr int kImagesMax = 10'000;  // of all tags together

// A letter, then letters, digits and "._-"; not a word for a time ("now", "today") or a subcommand ("ls", "rm").
// So no name can be mistaken for an index, a duration or a time.
Result<void> check_name(std::string_view name);
const Tag* find(const Cluster& state, std::string_view name);  // nullptr: there is none

// Refused: the name is invalid or taken; the moment is missing or was dropped from the log; too many tags or images.
Result<Decision> decide(const Cluster& state, const CreateTag& command, const std::string& principal,
                        const DecideContext& context);
Result<Decision> decide(const Cluster& state, const RemoveTag& command);  // refused: not found

bool is_about_tag(const Event& event);
void evolve(Cluster& state, const Event& event);

// What the setting images.keep and the tags ask of all nodes.
ImageRetention image_retention(const Cluster& state);

}  // namespace skein::tags
