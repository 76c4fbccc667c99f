// IssuedAt: the position in the log up to which a manager had read when it issued a certificate. It is stored in an
// extension of the certificate.
//
// It orders a certificate and a record about the same node without a clock, and two certificates of one node: the later
// one is valid. The term also shows to which cluster the issuer belonged (events/base/epoch.h). {0, 0}: unknown,
// because an earlier release issued the certificate; the order cannot be determined.
// The extension is not critical: programs that do not know it ignore it. Pure; any thread.
#pragma once
#include <compare>

#include "events/base/ids.h"

struct x509_st;

namespace skein {

struct IssuedAt {
  Term term;
  LogIndex index;
  auto operator<=>(const IssuedAt&) const = default;
  bool noted() const { return index != LogIndex{}; }
};

bool add_issued_at(x509_st* certificate, const IssuedAt& at);  // false: out of memory
IssuedAt read_issued_at(const x509_st* certificate);           // {0, 0}: missing or invalid

}  // namespace skein
