// The certificates actor: keeps a certificate in force for each host of a route, and talks to the authority.
//
// stands for   plan::Certifier, on the leader, for one term
// receives     FoldedRecords      of which it follows those that change more than tasks
//              Submit             RenewCertificate and RemoveCertificate
//              AcmeAnswered       from the port
//              ProposalResult, CertificatesDue (its timer)
// sends        Propose to the log; calls of the port
// supervised   by leadership; ends with the term
// restarts as  the View says: an order's key, URL and next attempt are in the log
// invariants   one proposal is in flight at a time; without routes and an authority it has no timer
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

struct AcmeAnswer;

struct AcmeAnswered {
  std::uint64_t ticket = 0;
  std::shared_ptr<AcmeAnswer> answer;  // the receiver's to take
};
struct CertificatesDue {
  std::int64_t at_ns = 0;
};
using CertificatesActor =
    serves<void(FoldedRecords), void(Submit), void(AcmeAnswered), void(ProposalResult), void(CertificatesDue)>;

struct CertificatesArgs {
  std::string node_id;  // this manager's
  WorldPtr world;       // with ports for certificates
  LeadLog log;
  std::shared_ptr<const LeaderSeed> seed;
};

CertificatesActor spawn_certificates(caf::local_actor& parent, CertificatesArgs args);
bool concerns_certificates(const FoldedRecord& record);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AcmeAnswered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CertificatesDue)
