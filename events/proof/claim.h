// Checks a claim (events/proto/proof.proto) without the log that it is about.
//
// A valid claim proves that each record is in the tree whose head it contains, and that a majority of the managers has
// signed that head. The claim itself says which keys are the managers', so this alone convinces no outsider. A reader
// who has kept an earlier head can check more: that the tree extends the earlier one, and that more than half of its
// signers have signed this one, too. Pure; any thread. Errors: invalid: not a claim, or damaged; conflict: a record,
// signature or head does not match; failed_precondition: it cannot be compared with the reader's heads.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proof/checkpoint.h"
#include "events/proof/signed_note.h"
#include "events/proto/proof.pb.h"
#include "events/proto/record.pb.h"

namespace skein {

inline constexpr std::uint32_t kClaimVersion = 1;

struct CheckedClaim {
  Checkpoint checkpoint;
  std::vector<Record> records;     // with their digests
  std::vector<NoteKey> signers;    // keys of the managers that signed the head
  std::size_t voters = 0;          // number of managers that could have signed
  std::vector<TreeHead> extended;  // heads of `held` that the tree extends
};

// `held`: earlier heads that the reader has kept; without them the signers are not verified, see above.
Result<CheckedClaim> check_claim(const Claim& claim, const std::vector<SignedNote>& held);

// The format of claim files.
std::string claim_to_json(const Claim& claim);
Result<Claim> claim_from_json(const std::string& text);

// The indexes of the claim's records that show values which may be passwords (events/store/hidden_values.h).
std::vector<std::uint64_t> disclosing_records(const Claim& claim);

// For programs that make claims: the record and the data from which its leaf is computed.
ProvenRecord proven_record(const Record& record, const std::string& previous_digest, const Digests& path);

}  // namespace skein
