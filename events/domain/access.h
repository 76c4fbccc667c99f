// Access: actions of users that are not commands for the cluster, and tokens with which others may read the cluster.
//
//   LogAccess         -> AccessLogged ..., AccessesDropped
//   CreateAccessToken -> AccessTokenCreated
//   RemoveAccessToken -> AccessTokenRemoved
//
// Managers of releases without these events may skip them: all are ignorable, and no digest covers the tokens.
// Pure: any thread, no clock, no I/O.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/decision.h"

namespace skein::access {

using Tokens = std::vector<AccessToken>;

inline constexpr int kAccessesMax = 100;             // in one record
inline constexpr std::size_t kTextMax = 512;         // bytes of each text of an access; what is longer is cut
inline constexpr std::size_t kTokensMax = 1000;      // of one cluster
inline constexpr std::size_t kReasonMax = 256;       // bytes of a caller's reason
inline constexpr std::size_t kFailureTextMax = 256;  // bytes of each line that a failed task has written
inline constexpr int kFailureLinesMax = 50;

// With long texts and lists cut, and all texts as valid UTF-8.
AccessLogged bounded(AccessLogged access);

using Scope = AccessToken::Scope;
inline constexpr std::uint32_t kScopesLevel = 3;  // of the log (events/store/log_level.h)
// Those that show no values that may be passwords. A token has them unless others are asked for.
inline constexpr std::array kDefaultScopes{AccessToken::CATALOG, AccessToken::METRICS, AccessToken::CONSOLE};

std::string scope_name(Scope scope);  // "catalog"
std::optional<Scope> scope_named(std::string_view name);
std::vector<Scope> scopes_of(const AccessToken& token);

// What is stored instead of a token: its SHA-512/256. Release 0.3 compares the SHA-256, so its nodes, which would
// ignore the scopes, do not accept the token.
std::string token_digest(std::string_view token);
// The entry of this token, also if release 0.3 has created it; null: there is none.
const AccessToken* find_token(const Tokens& tokens, std::string_view token);

// Refused: it names nothing, or too much.
Result<Decision> decide(const LogAccess& command);
// CreateAccessToken or RemoveAccessToken. Refused: no name that can be typed, the name is taken, no digest, an unknown
// scope, the end has passed; there is no such token.
Result<Decision> decide(const AccessTokens& state, const Command& command, const DecideContext& context);

// The event that tells of a task's failure, with all texts bounded.
Event failure_described(const std::string& task_id, TaskFailureDescribed failure);

void evolve(AccessTokens& state, const Event& event, const RecordHead& head);

}  // namespace skein::access
