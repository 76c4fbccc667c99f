// Where an object that is no longer in the cluster went: the last record that removed one so called.
//
// Reads the parts of the log in which objects of this name or kind were made or removed: it is kept nowhere else. A
// name is the object's or the host's; ids may be cut to four digits or more. Threads: any; blocks.
// Errors: fault, the log cannot be read.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"

namespace skein {

// 0: none was, up to the record `upto`.
Result<LogIndex> removal_of(Gateway& gateway, control::Kind kind, const std::string& typed, LogIndex upto,
                            const std::function<bool()>& gone);

// The records that removed parts of the stack since the last one was created; newest first.
Result<std::vector<std::uint64_t>> removals_in_stack(Gateway& gateway, const std::string& stack, LogIndex upto,
                                                     const std::function<bool()>& gone);

}  // namespace skein
