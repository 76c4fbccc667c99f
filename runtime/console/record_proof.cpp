#include "runtime/console/record_proof.h"

#include "events/base/text_encoding.h"
#include "events/proof/checkpoint.h"
#include "events/proof/claim.h"
#include "events/proof/signed_note.h"

namespace skein {
namespace {

// `key`: named "<origin>/<node id>".
Json signer_json(const NoteKey& key, const View& view) {
  const std::string node_id = key.name.substr(key.name.rfind('/') + 1);
  const NodePtr node = view.node(node_id);
  return Json{{"name", node ? node->description().hostname() : node_id}, {"key", hex(key.id())}};
}

}  // namespace

Result<Json> signed_head(LogAudit& audit, Gateway& gateway) {
  const Result<SignedLogHead> head = audit.last_head();
  Json out{{"records", 0}, {"voters", 0}, {"signers", Json::array()}};
  if (!head && head.refusal().code == Errc::not_found) return out;
  if (!head) return head.refusal();
  const Result<Checkpoint> checkpoint = Checkpoint::parse(head->checkpoint);
  if (!checkpoint) return checkpoint.refusal();
  out["records"] = checkpoint->head.size;
  out["voters"] = head->voters;
  gateway.read([&](const View& view) {
    for (const std::string& manager : head->managers)
      if (const Result<NoteKey> key = NoteKey::parse(manager)) out["signers"].push_back(signer_json(*key, view));
  });
  return out;
}

Result<std::string> claim_file(LogAudit& audit, const std::vector<LogIndex>& records, const std::string& about,
                               bool hides_values) {
  Result<Claim> claim = audit.prove_by_last_head(records);
  if (!claim) return claim.refusal();
  if (const std::vector<std::uint64_t> older = disclosing_records(*claim); hides_values && !older.empty())
    return Refusal{Errc::forbidden, "record " + std::to_string(older.front()) +
                                        " was written before values were hidden, so a claim would show its variables "
                                        "or arguments; an operator can make one: skein log prove"};
  claim->set_about(about);
  return claim_to_json(*claim);
}

}  // namespace skein
