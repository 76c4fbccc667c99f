#include "events/proof/claim.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <climits>
#include <optional>
#include <set>
#include <string>

#include "events/store/hidden_values.h"

namespace skein {
namespace {

template <class Repeated>
std::optional<Digests> digests_of(const Repeated& path) {
  Digests out;
  for (const std::string& bytes : path) {
    const auto digest = digest_of(bytes);
    if (!digest) return std::nullopt;
    out.push_back(*digest);
  }
  return out;
}

Refusal damaged_claim(const std::string& what) { return invalid("the claim is damaged: " + what); }

Result<Record> checked_record(const ProvenRecord& proven, const TreeHead& head) {
  const std::string name = "record " + std::to_string(proven.index());
  Record record;
  const auto path = digests_of(proven.path());
  if (!path || proven.previous_digest().size() != kDigestBytes || proven.record().size() > INT_MAX ||
      !record.ParseFromString(proven.record()) || record.index() != proven.index() || proven.index() == 0)
    return damaged_claim(name + " cannot be read");
  const Digest digest = sha256(proven.previous_digest(), proven.record());
  if (root_by_inclusion(leaf_hash(view(digest)), proven.index() - 1, head.size, *path) != head.root)
    return Refusal{Errc::conflict, name + " is not in the log that the managers signed"};
  record.set_digest(digest.data(), digest.size());
  return record;
}

Result<std::vector<NoteKey>> named_managers(const Claim& claim) {
  std::vector<NoteKey> keys;
  for (const std::string& text : claim.managers()) {
    Result<NoteKey> key = NoteKey::parse(text);
    if (!key) return damaged_claim(key.refusal().text);
    if (std::find(keys.begin(), keys.end(), *key) == keys.end()) keys.push_back(*std::move(key));
  }
  return keys;
}

Result<void> check_signers(const SignedNote& note, const std::vector<NoteKey>& managers, CheckedClaim& checked) {
  for (const NoteKey& manager : managers) {
    const Vouching vouching = vouches(manager, note);
    if (vouching == Vouching::forged)
      return Refusal{Errc::conflict, "the signature of " + manager.name + " is not valid"};
    if (vouching == Vouching::good) checked.signers.push_back(manager);
  }
  if (checked.signers.size() > checked.voters / 2) return {};
  return Refusal{Errc::conflict, "only " + std::to_string(checked.signers.size()) + " of " +
                                     std::to_string(checked.voters) + " managers have signed the head of the log"};
}

Refusal rewritten(const TreeHead& held) {
  return {Errc::conflict, "the log was changed: its first " + std::to_string(held.size) +
                              " records differ from those that its managers signed for your head"};
}

// Returns whether the claim can be compared with `held`. Refused: `held` belongs to another history of the log.
Result<bool> compare(const Claim& claim, const TreeHead& now, const TreeHead& held) {
  if (held.size == now.size || held.size == 0)
    return is_extension(held, now, {}) ? Result<bool>{true} : rewritten(held);
  for (const OlderHead& older : claim.older_heads()) {
    if (older.size() != held.size) continue;
    const auto path = digests_of(older.path());
    if (!path) return damaged_claim("cannot read a proof path");
    return is_extension(held, now, *path) ? Result<bool>{true} : rewritten(held);
  }
  return false;
}

// Whether more than half of the managers that signed the held head have signed this one, too, with the same keys.
// Signatures of witnesses do not count.
bool same_signers(const SignedNote& held, const std::string& origin, const std::vector<NoteKey>& signers) {
  std::set<std::string> signed_by;
  for (const NoteSignature& signature : held.signatures)
    if (signature.name.starts_with(cosigner_name(origin, ""))) signed_by.insert(signature.name);
  const auto again = std::count_if(signers.begin(), signers.end(),
                                   [&](const NoteKey& key) { return vouches(key, held) == Vouching::good; });
  return static_cast<std::size_t>(again) > signed_by.size() / 2;
}

Result<void> check_held(const Claim& claim, const std::vector<SignedNote>& notes, CheckedClaim& checked) {
  bool known = false;
  for (const SignedNote& note : notes) {
    const Result<Checkpoint> held = Checkpoint::parse(note.text);
    if (!held) return held.refusal();
    if (held->origin != checked.checkpoint.origin)
      return Refusal{Errc::conflict, "your head belongs to another log: " + held->origin +
                                         ", while the claim belongs to " + checked.checkpoint.origin};
    const Result<bool> compared = compare(claim, checked.checkpoint.head, held->head);
    if (!compared) return compared.refusal();
    if (!*compared) continue;
    checked.extended.push_back(held->head);
    known = known || same_signers(note, held->origin, checked.signers);
  }
  if (notes.empty() || known) return {};
  if (checked.extended.empty())
    return Refusal{Errc::failed_precondition,
                   "the claim does not cover your head; request one that does: skein log prove --head FILE"};
  return Refusal{Errc::failed_precondition,
                 "too few of the managers that signed your head have signed the claim; request another one when all "
                 "managers are reachable, or use a later head"};
}

}  // namespace

Result<CheckedClaim> check_claim(const Claim& claim, const std::vector<SignedNote>& held) {
  if (claim.version() == 0) return invalid("this is not a claim written by skein log prove");
  if (claim.version() > kClaimVersion) return invalid("this claim was written by a newer version of skein");
  const Result<SignedNote> note = SignedNote::parse(claim.checkpoint());
  if (!note) return note.refusal();
  Result<Checkpoint> checkpoint = Checkpoint::parse(note->text);
  if (!checkpoint) return checkpoint.refusal();
  const Result<std::vector<NoteKey>> managers = named_managers(claim);
  if (!managers) return managers.refusal();
  CheckedClaim checked{*std::move(checkpoint), {}, {}, std::max<std::size_t>(claim.voters(), managers->size()), {}};
  if (auto signers = check_signers(*note, *managers, checked); !signers) return signers.refusal();
  if (auto compared = check_held(claim, held, checked); !compared) return compared.refusal();
  for (const ProvenRecord& proven : claim.records()) {
    Result<Record> record = checked_record(proven, checked.checkpoint.head);
    if (!record) return record.refusal();
    checked.records.push_back(*std::move(record));
  }
  return checked;
}

std::string claim_to_json(const Claim& claim) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.preserve_proto_field_names = true;
  std::string text;
  CHECK(google::protobuf::util::MessageToJsonString(claim, &text, options).ok());
  return text;
}

Result<Claim> claim_from_json(const std::string& text) {
  Claim claim;
  if (google::protobuf::util::JsonStringToMessage(text, &claim).ok()) return claim;
  return invalid("this is not a claim written by skein log prove");
}

std::vector<std::uint64_t> disclosing_records(const Claim& claim) {
  std::vector<std::uint64_t> indexes;
  for (const ProvenRecord& proven : claim.records())
    if (Record record; record.ParseFromString(proven.record()) && has_chained_values(record))
      indexes.push_back(proven.index());
  return indexes;
}

ProvenRecord proven_record(const Record& record, const std::string& previous_digest, const Digests& path) {
  ProvenRecord proven;
  proven.set_index(record.index());
  proven.set_previous_digest(previous_digest);
  proven.set_record(hashed_bytes(record));
  for (const Digest& hash : path) proven.add_path(hash.data(), hash.size());
  return proven;
}

}  // namespace skein
