// Reads and writes node.json: one small 0600 JSON file under <data-root>/swarm, replaced atomically. Any thread; one
// writer.
#pragma once
#include <optional>
#include <string>

#include "actors/plan/node/node_file.h"
#include "events/base/result.h"

namespace skein {

using plan::NodeFile;
using plan::RestoreNote;

// nullopt: there is none. Refused: it cannot be read or makes no sense; the text names it.
Result<std::optional<NodeFile>> read_node_file(const std::string& path);
Result<void> write_node_file(const std::string& path, const NodeFile& file);

}  // namespace skein
