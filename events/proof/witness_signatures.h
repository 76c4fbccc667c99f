// Signatures of witnesses: others who confirm that a log has only grown (C2SP tlog-witness, tlog-cosignature).
//
// They are further lines of a signed head. They never count as signatures of managers. Pure; any thread.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proof/signed_note.h"

namespace skein {

// invalid: one of them is not a key for cosignatures, or has a name like those of managers.
Result<std::vector<NoteKey>> parse_witness_keys(const std::vector<std::string>& texts);

// The lines of a witness's `answer` that are signatures of `text` by one of the keys, each with its newline; at most
// one for each key. Lines of other keys are ignored. conflict: a signature by one of the keys is not valid.
Result<std::vector<std::string>> verified_cosignatures(const std::string& text, std::string_view answer,
                                                       const std::vector<NoteKey>& keys);

}  // namespace skein
