// The calls of an ACME client (RFC 8555), each with its directory, nonces and signatures.
//
// It blocks, for at most kExchangeSeconds for each exchange. It repeats a request only after `badNonce`.
// Threads: any; the session of a call belongs to that call until it returns.
#pragma once
#include <cstdint>
#include <functional>

#include "actors/ports/certificate_ports.h"

namespace skein::acme {

inline constexpr std::uint32_t kExchangeSeconds = 30;

using IsStopped = std::function<bool()>;

// REQUIRES: the call is one for the authority, and has a login.
AcmeAnswer ask_acme_server(const AcmeCall& call, const IsStopped& is_stopped);

}  // namespace skein::acme
