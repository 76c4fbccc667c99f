#include "runtime/wire/direct/batch_encoding.h"

#include "events/proto/wire.pb.h"
#include "events/views/encoded_field.h"

namespace skein {

// The records are a second occurrence of `append_request`, which a parser merges with the first.
void append_to_batch(const raft::Message& message, std::string& batch) {
  std::string records, encoded = message.head.SerializeAsString();
  for (const RecordPtr& record : message.records)
    append_field(RaftAppendRequest::kRecordsFieldNumber, *record, records);
  if (!records.empty()) append_field(RaftMessage::kAppendRequestFieldNumber, records, encoded);
  append_field(wire::RaftBatch::kMessagesFieldNumber, encoded, batch);
}

}  // namespace skein
