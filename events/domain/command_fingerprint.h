// The fingerprint of a command tells a repetition from another command with the same id.
//
// If the caller has chosen the id, the edge sets Command.request_digest before it completes the command. The leader
// writes the fingerprint into the record's origin:
//
//   2 bytes   the number of the command's body
//   4 bytes   the start of the payload digest of the key
//   16 bytes  HMAC-SHA256 of the request digest
//
// A command may contain a guessable secret, so only the keyed form is logged. Without the key, because it was rotated
// since, only the first part can be compared. Pure; any thread.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "events/proto/commands.pb.h"

namespace skein {

struct FingerprintKey {
  std::string payload_digest, secret;
};

// Replaces what the caller may have put there. A command without an id gets none.
void set_request_digest(Command& command);

// With the first of the keys.
std::string command_fingerprint(const Command& command, std::span<const FingerprintKey> keys);
// Whether the fingerprint is certainly that of another command.
bool contradicts(std::string_view fingerprint, const Command& command, std::span<const FingerprintKey> keys);

}  // namespace skein
