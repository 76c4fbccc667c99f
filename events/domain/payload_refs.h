// Which detached payloads a record refers to: what must travel with it when it goes to another manager.
//
// A reference is a `bytes` field named `payload` or ending in `_payload`, wherever it stands in an event; so a new one
// is found without anybody thinking of it here. PayloadErased names one that is not wanted any more, and
// ContentKept one that has come with an earlier record or the snapshot. Pure; any thread.
#pragma once
#include <string>
#include <vector>

#include "events/proto/record.pb.h"
#include "events/proto/state.pb.h"

namespace skein {

// Digests, in the order of the record, none empty. A repeated one is named again.
std::vector<std::string> payloads_in(const Record& record);
std::vector<std::string> payloads_in(const Snapshot& snapshot);                    // all that the state still needs
std::vector<std::string> payloads_in_part(const google::protobuf::Message& part);  // REQUIRES a part of a Snapshot

}  // namespace skein
