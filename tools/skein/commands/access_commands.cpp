// access: tokens by which others may read console, catalog and metrics.

#include <CLI/CLI.hpp>
#include <memory>
#include <ostream>
#include <set>

#include "events/base/ids.h"
#include "events/domain/access.h"
#include "runtime/api/json/json_out.h"
#include "runtime/event_stream/moment.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kTokenSeconds = std::int64_t{90} * 86'400;
constexpr std::int64_t kTokenSecondsMax = std::int64_t{100} * 366 * 86'400;

struct TokenFlags {
  std::string name, expires;
  std::vector<std::string> scopes;
  bool read_only = false;
};

// The token is made here; the cluster gets only its digest.
int create_token(Session& session, const TokenFlags& flags) {
  if (!flags.read_only) return session.misuse("a token can only allow reading: give --read-only");
  std::set<access::Scope> scopes;
  for (const std::string& name : flags.scopes) {
    const std::optional<access::Scope> scope = access::scope_named(name);
    if (!scope) return session.misuse("invalid --scope: use catalog, metrics, console or output");
    scopes.insert(*scope);
  }
  if (scopes.empty()) scopes.insert(access::kDefaultScopes.begin(), access::kDefaultScopes.end());
  if (scopes.contains(AccessToken::OUTPUT)) scopes.insert(AccessToken::CONSOLE);  // which shows the output
  Result<std::int64_t> seconds = flags.expires.empty() ? kTokenSeconds : 0;
  if (!flags.expires.empty() && flags.expires != "never")
    seconds = parse_lifetime(flags.expires, session.console.now());
  if (!seconds) return session.misuse("invalid --expires: " + seconds.refusal().text);
  if (*seconds > kTokenSecondsMax) return session.misuse("invalid --expires: at most 100 years");
  const auto now = session.client->survey(control::SurveyRequest::TIME);
  if (!now) return session.fail(now.refusal());
  SystemRng rng;
  const std::string secret = "skein-read-" + random_id(rng);
  Command command;
  AccessToken& token = *command.mutable_create_access_token()->mutable_token();
  token.set_name(flags.name);
  token.set_digest(access::token_digest(secret));
  for (const access::Scope scope : scopes) token.add_scopes(scope);
  if (*seconds > 0) token.set_expires_at_ns(now->at_ns() + *seconds * kSecondNs);
  if (const auto done = session.client->submit(std::move(command)); !done) return session.fail(done.refusal());
  session.console.out << secret << '\n';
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

int list_access(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = session.client->survey_at(control::SurveyRequest::TOKENS, question.at());
  if (!answer) return session.fail(answer.refusal());
  Listing out{{{"NAME", "Name"},
               {"CREATED", "CreatedAt"},
               {"CREATED BY", "CreatedBy"},
               {"EXPIRES", "ExpiresAt"},
               {"SCOPES", "Scopes"}}};
  for (const AccessToken& token : answer->tokens()) {
    std::string scopes;
    for (const access::Scope scope : access::scopes_of(token))
      scopes += (scopes.empty() ? "" : ",") + access::scope_name(scope);
    out.add({token.name(), time_json(token.created_at_ns()).get<std::string>(), token.created_by(),
             token.expires_at_ns() == 0 ? "never" : time_json(token.expires_at_ns()).get<std::string>(), scopes});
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
        Command removal;
        removal.mutable_remove_access_token()->set_name(name);
        if (const auto gone = session.client->submit(std::move(removal)); !gone)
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
  add_list_of_cluster(*access->add_subcommand("ls", "List tokens"), session, list_access);
  add_remove_access(*access, session);
}

}  // namespace skein::cli
