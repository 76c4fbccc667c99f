// Tokens by which others may read console and catalog from their machines (skein access). The token itself is in the
// answer to its creation, and nowhere else.
#include "events/base/clock.h"
#include "events/domain/access.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/api/routes/routes.h"

namespace skein {
namespace {

constexpr std::int64_t kLifetimeMax = std::int64_t{100} * 366 * 86'400;

Json token_json(const AccessToken& token) {
  Json out{{"Name", token.name()}, {"ReadOnly", true}, {"CreatedAt", time_json(token.created_at_ns())}};
  put(out, "CreatedBy", token.created_by());
  if (token.expires_at_ns() != 0) out["ExpiresAt"] = time_json(token.expires_at_ns());
  return out;
}

Result<Response> create_token(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  auto body = body_json(request);
  if (!body) return body.refusal();
  ReadFault fault;
  const JsonReader from{*body, "AccessToken", fault};
  const std::int64_t seconds = from.integer("ExpiresAfterSeconds");
  if (seconds < 0 || seconds > kLifetimeMax) from.complain("ExpiresAfterSeconds must be between 0 and 100 years");
  if (!from.flag("ReadOnly")) from.complain("tokens can only be for reading: ReadOnly must be true");
  const std::string name = from.text("Name");
  if (auto fine = fault.result(); !fine) return fine.refusal();
  const std::string secret = "skein-read-" + context.random_id();
  Command command;
  AccessToken& token = *command.mutable_create_access_token()->mutable_token();
  token.set_name(name);
  token.set_digest(access::token_digest(secret));
  const WallTime now = (*gateway)->cluster_time().value_or(context.clock.now());
  if (seconds > 0) token.set_expires_at_ns(now.ns + seconds * kSecondNs);
  if (auto outcome = submit(context, **gateway, std::move(command), request); !outcome) return outcome.refusal();
  return json_response(Json{{"Name", name}, {"Token", secret}}, 201);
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

ApiRoutes access_routes() {
  return {
      {{"POST", "/skein/v1/access", "access create", Effect::command, {}, Body::json}, create_token},
      {{"GET", "/skein/v1/access", "access ls", Effect::read}, list_tokens},
      {{"DELETE", "/skein/v1/access/{name}", "access rm", Effect::command, kByName}, remove_token},
  };
}

}  // namespace skein
