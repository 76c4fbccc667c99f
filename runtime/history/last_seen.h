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

// The newest record up to `upto` with such an event of this object; null: there is none.
Result<RecordPtr> last_record_with(Gateway& gateway, Event::BodyCase type, const std::string& id, LogIndex upto,
                                   const std::function<bool()>& gone);

// The services that have had this name, or else were part of this stack, whether or not they exist. Oldest first.
struct PastService {
  std::string id, name;
};
Result<std::vector<PastService>> services_ever(Gateway& gateway, const std::string& name, const std::string& stack,
                                               const std::function<bool()>& gone);

// The records that removed parts of the stack since the last one was created; newest first.
Result<std::vector<std::uint64_t>> removals_in_stack(Gateway& gateway, const std::string& stack, LogIndex upto,
                                                     const std::function<bool()>& gone);

}  // namespace skein
