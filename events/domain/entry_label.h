// Which nodes serve routes, and so get the keys of all certificates and the hashes of all passwords. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "events/proto/state.pb.h"

namespace skein::route {

inline constexpr std::string_view kEntryLabel = "skein.entry";

// Which nodes without the label are entry nodes.
enum class EntryRule : std::uint8_t { managers, all, none };

// The value of a node's label that is a switch, as people type it; nullopt: it is neither true nor false.
std::optional<bool> switch_in(std::string_view value);

bool has_entry_label(const NodeSpec& node);  // a user has set it to true
EntryRule entry_rule(const ClusterSpec& cluster, bool any_has_label);
bool is_entry_node(const Node& node, EntryRule rule);

// The spec with which the node keeps its part when `rule` gives way to EntryRule::managers. Empty: it needs no label.
// Such a label does not change `rule`, so nodes can get theirs one after the other.
std::optional<NodeSpec> labelled_for_upgrade(const Node& node, EntryRule rule);

}  // namespace skein::route
