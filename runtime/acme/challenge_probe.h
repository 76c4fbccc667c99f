// Asks for a made-up http-01 challenge, as the authority will, so that a wrong setup costs no failed validation.
//
// It follows no redirect, and reports nothing of an answer but its status. It blocks for some seconds for each address.
// Threads: any.
#pragma once
#include "runtime/acme/acme_client.h"

namespace skein::acme {

AcmeAnswer probe_entry_nodes(const AcmeCall& call, const IsStopped& is_stopped);
AcmeAnswer probe_public_name(const AcmeCall& call, const IsStopped& is_stopped);

}  // namespace skein::acme
