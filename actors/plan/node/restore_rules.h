// What a manager that was restored from a backup may do while the cluster of that backup may still exist
// (docs/dev/design/managers.md, "A restored backup").
//
// Such a manager starts no epoch, so nothing that it says or signs replaces a cluster. It continues in a much higher
// term of the same epoch. Certificates name the term of their issuer, which tells its own nodes from those of the
// backup's cluster. Pure.
#pragma once
#include <string_view>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/result.h"

namespace skein::plan {

enum class RestoreMode : unsigned char {
  unconfirmed,  // no working majority was found: it serves the backup's workers until one is
  drill,        // it serves no node of the backup's cluster
  replace,      // the operator has declared that cluster lost: it starts an epoch, and none of these rules applies
};

std::string_view name_of(RestoreMode mode);

struct RestoreStatus {
  RestoreMode mode = RestoreMode::unconfirmed;
  Term since;           // its own terms are this one and higher
  bool shared = false;  // another manager has joined it, so it does not give way any more
  bool gives_way() const { return mode == RestoreMode::unconfirmed && !shared; }
};

// The term in which a log with the term `of_backup` continues. Later restores of one backup get higher terms.
Term term_after_restore(Term of_backup, WallTime now);
// Whether the log continues a backup without having replaced its cluster. Every manager of that log can tell.
bool is_term_of_restore(Term term);
// A term of an epoch that is later than all that the cluster may have begun since the backup. These are unknown, so
// the number is computed from the clock.
Term term_after_all_epochs(Term of_backup, WallTime now);

// Whether the restored manager takes a call from a node whose certificate was issued in the term `issued`.
// Refused: unavailable, so the caller goes on looking for its own managers.
Result<void> may_call_restored(const RestoreStatus& status, bool is_manager, Term issued);

}  // namespace skein::plan
