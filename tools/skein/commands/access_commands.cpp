// access: tokens by which others may read console, catalog and metrics.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "events/domain/access.h"
#include "runtime/api/json/json_out.h"
#include "runtime/event_stream/moment.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct TokenFlags {
  std::string name, expires;
  std::vector<std::string> scopes;
  bool read_only = false;
};

Result<Json> remove_token(Session& session, const std::string& name) {
  return session.engine().ask({.method = "DELETE", .path = "/skein/v1/access/" + percent_encode(name)});
}

int create_token(Session& session, const TokenFlags& flags) {
  if (!flags.read_only) return session.misuse("a token can only allow reading: give --read-only");
  Json wanted{{"Name", flags.name}, {"ReadOnly", true}};
  for (const std::string& scope : flags.scopes) {
    if (!access::scope_named(scope)) return session.misuse("invalid --scope: use catalog, metrics, console or output");
    wanted["Scopes"].push_back(scope);
  }
  if (flags.expires == "never") {
    wanted["ExpiresAfterSeconds"] = 0;
  } else if (!flags.expires.empty()) {
    const auto seconds = parse_lifetime(flags.expires, session.console.now());
    if (!seconds) return session.misuse("invalid --expires: " + seconds.refusal().text);
    wanted["ExpiresAfterSeconds"] = *seconds;
  }
  const auto made = session.engine().post("/skein/v1/access", wanted);
  if (!made) return session.fail(made.refusal());
  if (!flags.scopes.empty() && !made->contains("Scopes")) {  // a daemon of the previous release has ignored them
    if (const auto gone = remove_token(session, flags.name); !gone) return session.fail(gone.refusal());
    return session.complain("--scope needs a newer version of skeind; no token was created");
  }
  session.console.out << go_text(made->at("Token")) << '\n';
  return kDone;
}

void add_create_access(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("create", "Create a token, and print it: it cannot be shown again");
  const auto flags = std::make_shared<TokenFlags>();
  command->add_flag("--read-only", flags->read_only, "Allow reading, the only thing that a token can allow")
      ->required();
  command
      ->add_option("--scope", flags->scopes,
                   "What it may read: catalog, metrics, console, output (default: all but output)")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(check_not_empty);
  command->add_option("--expires", flags->expires, "When the token expires: 30d, 12h, 2027-01-31, never (default: 90d)")
      ->check(check_not_empty);
  command->add_option("name", flags->name, "who gets it; the event log names the reader by it")->required();
  command->callback([=, &session] { session.action = [=, &session] { return create_token(session, *flags); }; });
}

// In the form of the engine API.
Result<Json> tokens_at(Session& session, const control::Moment& moment) {
  const auto state = session.client->copy_state(moment);
  if (!state) return state.refusal();
  Json out = Json::array();
  for (const AccessToken& token : state->access_tokens()) {
    out.push_back(
        {{"Name", token.name()}, {"CreatedAt", time_json(token.created_at_ns())}, {"CreatedBy", token.created_by()}});
    for (const access::Scope scope : access::scopes_of(token))
      out.back()["Scopes"].push_back(access::scope_name(scope));
    if (token.expires_at_ns() != 0) out.back()["ExpiresAt"] = time_json(token.expires_at_ns());
  }
  return out;
}

int list_access(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = flags.at ? tokens_at(session, question.at()) : session.engine().get("/skein/v1/access");
  if (!answer) return session.fail(answer.refusal());
  Listing out{{{"NAME", "Name"},
               {"CREATED", "CreatedAt"},
               {"CREATED BY", "CreatedBy"},
               {"EXPIRES", "ExpiresAt"},
               {"SCOPES", "Scopes"}}};
  for (const Json& token : *answer) {
    std::string scopes;
    for (const Json& scope : token.value("Scopes", Json::array()))
      scopes += (scopes.empty() ? "" : ",") + go_text(scope);
    out.add({token.value("Name", std::string{}), token.value("CreatedAt", std::string{}),
             token.value("CreatedBy", std::string{}), token.value("ExpiresAt", std::string{"never"}), scopes});
  }
  return session.show(out, *options);
}

void add_remove_access(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("rm", "Remove one or more tokens: their readers are locked out at once");
  const auto names = std::make_shared<std::vector<std::string>>();
  command->add_option("names", *names)->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      int code = kDone;
      for (const std::string& name : *names) {
        const auto gone = remove_token(session, name);
        if (!gone)
          code = session.fail(gone.refusal());
        else
          session.console.out << name << '\n';
      }
      return code;
    };
  });
}

}  // namespace

void add_access_commands(CLI::App& app, Session& session) {
  CLI::App* access =
      app.add_subcommand("access", "Manage who may read console, catalog and metrics")->require_subcommand(1);
  add_create_access(*access, session);
  CLI::App* list = access->add_subcommand("ls", "List tokens");
  const auto flags = std::make_shared<ReadFlags>();
  list->add_option("--format", flags->format, "Format output: table, json or a Go template");
  list->add_flag("-q,--quiet", flags->quiet, "Only display names");
  flags->add_at(*list);
  list->callback([=, &session] { session.action = [=, &session] { return list_access(session, *flags); }; });
  add_remove_access(*access, session);
}

}  // namespace skein::cli
