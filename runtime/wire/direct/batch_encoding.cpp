#include "runtime/wire/direct/batch_encoding.h"

#include <cstddef>
#include <string_view>

#include "events/proto/wire.pb.h"

namespace skein {
namespace {

void append_varint(std::size_t value, std::string& out) {
  for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
  out += static_cast<char>(value);
}

void append_message_field(std::size_t number, std::string_view encoded, std::string& out) {
  constexpr std::size_t kLengthDelimited = 2;
  append_varint(number << 3 | kLengthDelimited, out);
  append_varint(encoded.size(), out);
  out += encoded;
}

}  // namespace

// The records are a second occurrence of `append_request`, which a parser merges with the first.
void append_to_batch(const raft::Message& message, std::string& batch) {
  std::string records, encoded;
  for (const RecordPtr& record : message.records) {
    record->SerializeToString(&encoded);
    append_message_field(RaftAppendRequest::kRecordsFieldNumber, encoded, records);
  }
  message.head.SerializeToString(&encoded);
  if (!records.empty()) append_message_field(RaftMessage::kAppendRequestFieldNumber, records, encoded);
  append_message_field(wire::RaftBatch::kMessagesFieldNumber, encoded, batch);
}

}  // namespace skein
