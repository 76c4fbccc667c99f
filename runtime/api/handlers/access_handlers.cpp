// Tokens by which others may read console, catalog and metrics (skein access). The token itself is in the
// answer to its creation, and nowhere else.
#include <set>

#include "events/base/clock.h"
#include "events/domain/access.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_reader.h"

namespace skein {
namespace {

constexpr std::int64_t kLifetimeMax = std::int64_t{100} * 366 * 86'400;
constexpr std::int64_t kTokenLifetime = std::int64_t{90} * 86'400;

Json token_json(const AccessToken& token) {
  Json out{{"Name", token.name()}, {"ReadOnly", true}, {"CreatedAt", time_json(token.created_at_ns())}};
  for (const access::Scope scope : access::scopes_of(token)) out["Scopes"].push_back(access::scope_name(scope));
  put(out, "CreatedBy", token.created_by());
  if (token.expires_at_ns() != 0) out["ExpiresAt"] = time_json(token.expires_at_ns());
  return out;
}

std::set<access::Scope> wanted_scopes(const JsonReader& from) {
  std::set<access::Scope> scopes;
  for (const std::string& name : from.texts("Scopes")) {
    if (const std::optional<access::Scope> scope = access::scope_named(name))
      scopes.insert(*scope);
    else
      from.complain("the scopes of a token are catalog, metrics, console and output");
  }
  if (scopes.empty()) scopes.insert(access::kDefaultScopes.begin(), access::kDefaultScopes.end());
  if (scopes.contains(AccessToken::OUTPUT)) scopes.insert(AccessToken::CONSOLE);  // which shows the output
  return scopes;
}

Result<Response> create_token(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "AccessToken", fault};
  const std::int64_t seconds = from.has("ExpiresAfterSeconds") ? from.integer("ExpiresAfterSeconds") : kTokenLifetime;
  if (seconds < 0 || seconds > kLifetimeMax) from.complain("ExpiresAfterSeconds must be between 0 and 100 years");
  if (!from.flag("ReadOnly")) from.complain("tokens can only be for reading: ReadOnly must be true");
  const std::string name = from.text("Name");
  const std::set<access::Scope> scopes = wanted_scopes(from);
  if (auto fine = fault.result(); !fine) return fine.refusal();
  const std::string secret = "skein-read-" + context.random_id();
  Command command;
  AccessToken& token = *command.mutable_create_access_token()->mutable_token();
  token.set_name(name);
  token.set_digest(access::token_digest(secret));
  for (const access::Scope scope : scopes) token.add_scopes(scope);
  const WallTime now = (*gateway)->cluster_time().value_or(context.clock.now());
  if (seconds > 0) token.set_expires_at_ns(now.ns + seconds * kSecondNs);
  token.set_created_at_ns(now.ns);
  Json made = token_json(token);
  made["Token"] = secret;
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return json_response(made, 201);
}

Result<Response> list_tokens(const ApiContext& context, const Request& /*request*/) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  Json out = Json::array();
  for (const AccessToken& token : read(**gateway, [](const View& view) { return view.access_tokens(); }))
    out.push_back(token_json(token));
  return json_response(out);
}

Result<Response> remove_token(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  Command command;
  command.mutable_remove_access_token()->set_name(request.capture("name"));
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return plain_response(204);
}

}  // namespace

ApiHandlers access_handlers() {
  return {
      {{"POST", "/skein/v1/access", "access create", Effect::command, {}, Body::json}, create_token},
      {{"GET", "/skein/v1/access", "access ls", Effect::read}, list_tokens},
      {{"DELETE", "/skein/v1/access/{name}", "access rm", Effect::command, kByName}, remove_token},
  };
}

}  // namespace skein
