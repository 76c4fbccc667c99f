// Writes Raft's messages in the encoding of a wire::RaftBatch, without copying their records first. Pure.
#pragma once
#include <string>

#include "events/raft/message.h"

namespace skein {

void append_to_batch(const raft::Message& message, std::string& batch);

}  // namespace skein
