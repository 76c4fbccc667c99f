#include "events/store/journal_codec.h"

#include "events/base/check.h"
#include "events/store/append_rules.h"
#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"

namespace skein {
namespace {

constexpr std::uint32_t kHasPayloads = 1U << 31;

void encode_payloads(const std::vector<Payload>& payloads, std::string& out) {
  out += encode_u32(static_cast<std::uint32_t>(payloads.size()));
  for (const Payload& payload : payloads) {
    out += encode_u32(static_cast<std::uint32_t>(payload.ByteSizeLong()));
    payload.AppendToString(&out);
  }
}

// Removes them from `bytes`.
bool decode_payloads(std::string_view& bytes, std::vector<Payload>& payloads) {
  if (bytes.size() < 4) return false;
  std::uint32_t count = decode_u32(bytes);
  for (bytes.remove_prefix(4); count > 0 && bytes.size() >= 4; --count) {
    const std::size_t size = decode_u32(bytes);
    Payload& payload = payloads.emplace_back();
    if (size > bytes.size() - 4 || !payload.ParseFromArray(bytes.substr(4).data(), static_cast<int>(size)))
      return false;
    if (payload.digest() != payload_digest(payload.salt(), payload.data())) return false;
    bytes.remove_prefix(4 + size);
  }
  return count == 0;
}

}  // namespace

void encode_group(const AppendGroup& group, LogPosition last, std::string& out) {
  CHECK(!group.restart_after && !group.truncate_from);
  out = encode_u32(static_cast<std::uint32_t>(group.records.size()) | (group.payloads.empty() ? 0 : kHasPayloads));
  if (!group.payloads.empty()) encode_payloads(group.payloads, out);
  std::string plain;
  for (const RecordPtr& record : group.records) {
    check_follows(last, *record, encode_record(*record, plain));
    out += encode_u32(static_cast<std::uint32_t>(plain.size()));
    out += plain;
    last = position_of(*record);
  }
  if (group.hard_state) out += encode_hard_state(*group.hard_state);
}

std::optional<AppendGroup> decode_group(const LogPosition& last, std::string_view bytes) {
  if (bytes.size() < 4) return std::nullopt;
  AppendGroup group;
  std::uint32_t count = decode_u32(bytes);
  bytes.remove_prefix(4);
  if ((count & kHasPayloads) != 0 && !decode_payloads(bytes, group.payloads)) return std::nullopt;
  count &= ~kHasPayloads;
  LogIndex index = last.index;
  std::string previous = last.digest;
  for (; count > 0 && bytes.size() >= 4; --count) {
    const std::size_t size = decode_u32(bytes);
    if (size > bytes.size() - 4) return std::nullopt;
    index = next(index);
    RecordPtr record = decode_record(index, previous, bytes.substr(4, size));
    if (record == nullptr) return std::nullopt;
    previous = record->digest();
    group.records.push_back(std::move(record));
    bytes.remove_prefix(4 + size);
  }
  if (!bytes.empty()) group.hard_state = decode_hard_state(bytes);
  if (count > 0 || (!bytes.empty() && !group.hard_state)) return std::nullopt;
  return group;
}

}  // namespace skein
