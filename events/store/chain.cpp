#include "events/store/chain.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/unknown_field_set.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <climits>

#include "events/base/check.h"
#include "events/base/packed_fields.h"
#include "events/domain/erased_values.h"
#include "events/store/hidden_values.h"

namespace skein {
namespace {

void serialise(const Record& record, std::string& out) {
  const std::size_t size = record.ByteSizeLong();
  CHECK(size <= INT_MAX, "a record must stay below 2 GiB");
  const std::size_t start = out.size();
  out.resize(start + size);
  google::protobuf::io::ArrayOutputStream array{out.data() + start, static_cast<int>(size)};
  google::protobuf::io::CodedOutputStream coded{&array};
  coded.SetSerializationDeterministic(true);
  record.SerializeWithCachedSizes(&coded);
  CHECK(!coded.HadError());
}

// In most records `digest` is the last field, so its bytes can be cut off.
std::size_t digest_field_bytes(const Record& record) {
  const auto size = static_cast<std::uint32_t>(record.digest().size());
  return size == 0 ? 0 : 1 + google::protobuf::io::CodedOutputStream::VarintSize32(size) + size;
}

// Looks only at the tags of the record's own fields: verifying the log must not parse every record.
bool has_hidden_field(std::string_view canonical) {
  if (canonical.size() > INT_MAX) return false;
  PackedFields fields{canonical};
  for (PackedField field; fields.next(field);)
    if (field.number() == Record::kHiddenFieldNumber && field.text.data() != nullptr) return true;
  return false;
}

// The commitment covers every stored byte, so a changed value breaks the chain.
void make_public(Record& record, std::string_view canonical) {
  replace_by_logged_digests(record);
  const std::uint32_t edition = record.hidden().edition();
  record.mutable_hidden()->Clear();
  record.mutable_hidden()->set_edition(edition);
  record.mutable_hidden()->set_commitment(std::string{view(sha256(canonical))});
}

std::string public_bytes(Record record, std::string_view canonical) {
  if (!is_erased(record)) make_public(record, canonical);
  record.mutable_hidden()->clear_erased_by();
  record.clear_digest();
  std::string bytes;
  serialise(record, bytes);
  return bytes;
}

}  // namespace

// OpenSSL 3.0's EVP interface allocates and wipes a context for each digest, which takes as long as hashing a record.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Digest sha256(std::string_view first, std::string_view second) {
  SHA256_CTX hash;
  Digest digest;
  CHECK(SHA256_Init(&hash) == 1);
  CHECK(SHA256_Update(&hash, first.data(), first.size()) == 1);
  CHECK(SHA256_Update(&hash, second.data(), second.size()) == 1);
  CHECK(SHA256_Final(reinterpret_cast<unsigned char*>(digest.data()), &hash) == 1);
  return digest;
}
#pragma GCC diagnostic pop

void append_canonical(const Record& record, std::string& out) {
  static_assert(Record::kDigestFieldNumber == 6 && Record::kEventsFieldNumber == 5);
  if (!record.has_hidden() && record.GetReflection()->GetUnknownFields(record).empty()) {
    serialise(record, out);
    out.resize(out.size() - digest_field_bytes(record));
    return;
  }
  Record bare = record;  // later fields are written after the digest
  bare.clear_digest();
  serialise(bare, out);
}

std::string chain_digest(const std::string& previous, const Record& record) {
  CHECK(previous.size() == kDigestBytes);
  thread_local std::string bytes;
  bytes.clear();
  append_canonical(record, bytes);
  return std::string{view(record_digest(previous, bytes))};
}

std::string hashed_bytes(const Record& record) {
  std::string bytes;
  append_canonical(record, bytes);
  return record.has_hidden() ? public_bytes(record, bytes) : bytes;
}

Digest record_digest(std::string_view previous, std::string_view canonical) {
  if (has_hidden_field(canonical))
    if (Record record; record.ParseFromArray(canonical.data(), static_cast<int>(canonical.size())))
      return sha256(previous, public_bytes(std::move(record), canonical));
  // Without SHA instructions, OpenSSL hashes two blocks at a time if it gets them in one call.
  std::array<char, 1024> both;
  if (previous.size() + canonical.size() > both.size()) return sha256(previous, canonical);
  std::ranges::copy(canonical, std::ranges::copy(previous, both.begin()).out);
  return sha256({both.data(), previous.size() + canonical.size()});
}

Result<Record> erased_form(const Record& record, LogIndex by) {
  if (!record.has_hidden())
    return Refusal{Errc::fault, "record " + std::to_string(record.index()) + " has no public form"};
  Record erased = record;
  if (is_erased(record)) return erased;
  std::string canonical;
  append_canonical(record, canonical);
  make_public(erased, canonical);
  erased.mutable_hidden()->set_erased_by(by.value());
  return erased;
}

LogIndex erased_by(std::string_view canonical) {
  if (!has_hidden_field(canonical)) return {};
  Record record;
  const bool parsed = record.ParseFromArray(canonical.data(), static_cast<int>(canonical.size()));
  return LogIndex{parsed ? record.hidden().erased_by() : 0};
}

const std::string& chain_start() {
  static const std::string zeros(kDigestBytes, '\0');
  return zeros;
}

std::string payload_digest(std::string_view salt, std::string_view data) {
  return std::string{view(sha256(salt, data))};
}

LogPosition position_of(const Record& record) {
  return {LogIndex{record.index()}, Term{record.term()}, record.at_ns(), record.digest()};
}

LogPosition log_start() { return {LogIndex{}, Term{}, 0, chain_start()}; }

}  // namespace skein
