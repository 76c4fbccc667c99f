// How the queries of runtime/query/leader_status.h travel to the leader: as bodies of Command that write no record.
#pragma once
#include "events/proto/commands.pb.h"

namespace skein {

inline bool is_status_query(const Command& command) {
  return command.has_read_problems() || command.has_read_route_status() || command.has_read_volume_status() ||
         command.has_read_path_status();
}

}  // namespace skein
