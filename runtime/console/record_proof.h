// RecordProof: what the console shows of the log's signed heads, and the claims that it offers for download.
//
// Only heads that exist are used, so a request never makes the managers sign anything new. Threads: any; blocks while
// other managers are asked for their signatures. Errors: as LogAudit.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "actors/ports/log_audit.h"
#include "runtime/api/json/json_out.h"

namespace skein {

// {"records": how many the last signed head covers, "voters": 3, "signers": [{"name": host name, "key": key id}]}; with
// 0 records if the managers have not signed any yet.
Result<Json> signed_head(LogAudit& audit, Gateway& gateway);

// The file that `skein log check` reads. `about`: what the user asked for.
// `hides_values`: refused (forbidden) if the claim would show values that may be passwords.
Result<std::string> claim_file(LogAudit& audit, const std::vector<LogIndex>& records, const std::string& about,
                               bool hides_values);

}  // namespace skein
