// The secret aggregate: a small named file that services hand to their tasks. The data is shown to nobody but the tasks
// that use it, in memory.
//
//   CreateSecret  -> SecretCreated                     refused: name, data empty or too large
//   RelabelSecret -> SecretRelabelled | (nothing)      refused: revision moved on, name or data differs
//   RemoveSecret  -> SecretRemoved, PayloadErased      refused: a service still uses it
//
// With the settings secrets.versions and secrets.keep, by the functions of file.h for kind():
//
//   RelabelSecret -> SecretReplaced, ContentKept       the data differs
//                 -> SecretReissued                    it does not, and a service was rolled back from it
//   RemoveSecret  -> SecretRemoved, ContentKept
//   RestoreSecret -> SecretCreated | SecretReplaced, ContentKept      refused: the content was destroyed
//
// Not here: unique names (the admission), delivery to nodes (the node's actor), templates (the runner).
// Invariants: the data of a version never changes; it is detached, so the log holds a salted digest only.
// Source: swarmkit manager/controlapi/secret.go, swarm-features section 15. Pure: any thread, no clock, no I/O.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "events/domain/decision.h"
#include "events/domain/file.h"
#include "events/proto/commands.pb.h"
#include "events/proto/state.pb.h"

namespace skein::secret {

inline constexpr std::size_t kDataBytesEnd = 512'000;  // data is smaller than this

const file::Kind& kind();

// REQUIRES state.id preset.
Result<Decision> decide(const File& state, const CreateSecret& command, const DecideContext& context);
// `stored` is the payload that state.spec().payload() names.
Result<Decision> decide(const File& state, const RelabelSecret& command, const Payload& stored,
                        const DecideContext& context);
// `services` are the names of the services that refer to it, in any order.
Result<Decision> decide(const File& state, const RemoveSecret& command, const std::vector<std::string>& services,
                        const DecideContext& context);

void evolve(File& state, const Event& event, const RecordHead& head);

}  // namespace skein::secret
