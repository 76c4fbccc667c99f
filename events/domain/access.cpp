#include "events/domain/access.h"

#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/check.h"
#include "events/base/text_encoding.h"
#include "events/domain/logged_text.h"
#include "events/domain/stamp.h"

namespace skein::access {
namespace {

constexpr std::size_t kNameMax = 64;
constexpr std::size_t kTokenDigestBytes = 32;
constexpr std::size_t kHealthOutputMax = 2048;

Event beside_state(std::string id) {
  Event event = event_for(std::move(id));
  event.set_ignorable(true);
  return event;
}

void bound(std::string& text, std::size_t size_max) { text = bounded_text(text, size_max); }

template <class Texts>
void bound_all(Texts& texts) {
  constexpr int kTextsMax = 20;
  if (const int beyond = texts.size() - kTextsMax; beyond > 0) {
    texts.DeleteSubrange(kTextsMax, beyond);
    texts[kTextsMax - 1] = "(" + std::to_string(beyond + 1) + " more)";
  }
  for (std::string& text : texts) bound(text, kTextMax);
}

bool is_token_name(const std::string& name) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.' || c == '@';
  };
  return !name.empty() && name.size() <= kNameMax && std::ranges::all_of(name, is_plain);
}

std::string digest_by(const EVP_MD* method, std::string_view token) {
  std::string digest(kTokenDigestBytes, '\0');
  const int done =
      EVP_Digest(token.data(), token.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr, method, nullptr);
  CHECK(done == 1, "OpenSSL cannot compute the digest of a token");
  return digest;
}

Result<Decision> remove_token(const AccessTokens& state, const std::string& name) {
  if (!std::ranges::contains(state.access_tokens(), name, &AccessToken::name))
    return Refusal{Errc::not_found, "no such token: " + name};
  Event event = beside_state(name);
  event.mutable_access_token_removed()->set_name(name);
  return Decision{{std::move(event)}, {}};
}

}  // namespace

AccessLogged bounded(AccessLogged access) {
  access.set_refusal(without_passwords(access.refusal()));
  access.set_program(access.program().substr(0, access.program().find(' ')));  // a whole command in quotes
  for (std::string* text : {access.mutable_action(), access.mutable_name(), access.mutable_image(),
                            access.mutable_program(), access.mutable_refusal()})
    bound(*text, kTextMax);
  bound_all(*access.mutable_mounts());
  bound_all(*access.mutable_options());
  return access;
}

std::string scope_name(Scope scope) { return lower_case(AccessToken::Scope_Name(scope)); }

std::optional<Scope> scope_named(std::string_view name) {
  for (int each = AccessToken::CATALOG; each <= AccessToken::Scope_MAX; ++each)
    if (scope_name(static_cast<Scope>(each)) == name) return static_cast<Scope>(each);
  return std::nullopt;
}

std::vector<Scope> scopes_of(const AccessToken& token) {
  if (token.scopes().empty()) return {kDefaultScopes.begin(), kDefaultScopes.end()};
  std::vector<Scope> scopes;
  for (const int each : token.scopes()) scopes.push_back(static_cast<Scope>(each));
  return scopes;
}

std::string token_digest(std::string_view token) { return digest_by(EVP_sha512_256(), token); }

const AccessToken* find_token(const Tokens& tokens, std::string_view token) {
  const std::string digest = token_digest(token), earlier = digest_by(EVP_sha256(), token);
  const auto found = std::ranges::find_if(
      tokens, [&](const AccessToken& each) { return each.digest() == digest || each.digest() == earlier; });
  return found == tokens.end() ? nullptr : &*found;
}

Result<Decision> decide(const LogAccess& command) {
  if (command.accesses().empty() && !command.has_dropped()) return Refusal{Errc::invalid, "no access to be logged"};
  if (command.accesses_size() > kAccessesMax) return Refusal{Errc::invalid, "too many accesses at once"};
  Decision decision;
  for (const NodeAccess& access : command.accesses()) {
    Event event = beside_state(bounded_text(access.id(), kTextMax));
    *event.mutable_access_logged() = bounded(access.access());
    decision.events.push_back(std::move(event));
  }
  if (command.has_dropped()) {
    Event event = beside_state(command.node_id());
    *event.mutable_accesses_dropped() = command.dropped();
    decision.events.push_back(std::move(event));
  }
  return decision;
}

Result<Decision> decide(const AccessTokens& state, const Command& command, const DecideContext& context) {
  if (command.has_remove_access_token()) return remove_token(state, command.remove_access_token().name());
  const AccessToken& wanted = command.create_access_token().token();
  if (!is_token_name(wanted.name()))
    return Refusal{Errc::invalid,
                   "invalid name '" + wanted.name() + "': use up to 64 letters, digits, '.', '-', '_', '@'"};
  if (wanted.digest().size() != kTokenDigestBytes) return Refusal{Errc::invalid, "the digest of a token has 32 bytes"};
  const auto is_scope = [](int each) { return each >= AccessToken::CATALOG && each <= AccessToken::Scope_MAX; };
  if (wanted.scopes_size() > AccessToken::Scope_MAX || !std::ranges::all_of(wanted.scopes(), is_scope))
    return Refusal{Errc::invalid, "a token has only the scopes catalog, metrics, console and output"};
  if (wanted.expires_at_ns() != 0 && wanted.expires_at_ns() <= context.now.ns)
    return Refusal{Errc::invalid, "the token would have expired already"};
  if (std::ranges::contains(state.access_tokens(), wanted.name(), &AccessToken::name))
    return Refusal{Errc::already_exists, "a token for " + wanted.name() + " already exists"};
  if (std::cmp_greater_equal(state.access_tokens_size(), kTokensMax))
    return Refusal{Errc::exhausted, "too many tokens: remove some first"};
  Event event = beside_state(wanted.name());
  AccessToken& token = *event.mutable_access_token_created()->mutable_token();
  token = wanted;
  token.set_created_at_ns(context.now.ns);
  token.set_created_by(std::string{context.principal});
  return Decision{{std::move(event)}, {}};
}

Event failure_described(const std::string& task_id, TaskFailureDescribed failure) {
  Event event = beside_state(task_id);
  bound(*failure.mutable_health_output(), kHealthOutputMax);
  auto& lines = *failure.mutable_output();
  if (lines.size() > kFailureLinesMax) lines.DeleteSubrange(0, lines.size() - kFailureLinesMax);
  for (OutputLine& line : lines) bound(*line.mutable_text(), kFailureTextMax);
  *event.mutable_task_failure_described() = std::move(failure);
  return event;
}

void evolve(AccessTokens& state, const Event& event, const RecordHead& /*head*/) {
  const AccessToken* created = event.has_access_token_created() ? &event.access_token_created().token() : nullptr;
  set_in_sorted(*state.mutable_access_tokens(), &AccessToken::name,
                created != nullptr ? created->name() : event.access_token_removed().name(), created);
}

}  // namespace skein::access
