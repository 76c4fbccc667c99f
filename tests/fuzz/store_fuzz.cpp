// What a manager reads back from its disk once it is unsealed: a disk that lies must never end the process.
#include "events/base/check.h"
#include "events/store/chain.h"
#include "events/store/journal_codec.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "events/store/position_file.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

Record first_record() {
  Record record;
  record.set_index(1);
  record.set_term(1);
  record.set_at_ns(10);
  record.add_events()->mutable_term_started()->set_leader("node");
  record.set_digest(chain_digest(chain_start(), record));
  return record;
}

std::string journal_entry() {
  AppendGroup group;
  group.records = {std::make_shared<Record>(first_record())};
  group.hard_state = HardState{Term{1}, "node", LogIndex{1}, "members"};
  Payload& payload = group.payloads.emplace_back();
  payload.set_data("secret");
  payload.set_digest(payload_digest(payload.salt(), payload.data()));
  std::string out;
  encode_group(group, log_start(), out);
  return out;
}

std::string stored_record() {
  std::string out;
  encode_record(first_record(), out);
  return out;
}

// What is taken for a group follows the log without a gap.
SKEIN_FUZZ(journal_entry, journal_entry(), fuzz::bytes("\0\0\0\0")) {
  const auto group = decode_group(log_start(), input);
  if (!group) return;
  LogIndex index;
  for (const RecordPtr& record : group->records) {
    CHECK(record->index() == next(index).value());
    index = next(index);
  }
}

SKEIN_FUZZ(stored_record, stored_record()) {
  (void)decode_head(LogIndex{1}, input);
  const RecordPtr record = decode_record(LogIndex{1}, chain_start(), input);
  CHECK(record == nullptr || record->index() == 1);
}

SKEIN_FUZZ(hard_state, encode_hard_state({Term{3}, "node", LogIndex{7}, "members"})) {
  if (const auto state = decode_hard_state(input)) CHECK(encode_hard_state(*state) == input);
}

SKEIN_FUZZ(position_file, fuzz::bytes("skein position 1\n\x08\0\0\0"), encode_position(log_start())) {
  (void)PositionFile::parse(input);
  (void)decode_position(input);
}

}  // namespace
}  // namespace skein
