// login and logout.
#include <CLI/CLI.hpp>
#include <istream>
#include <iterator>
#include <memory>
#include <ostream>

#include "tools/skein/flags/credentials.h"
#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct LoginFlags {
  std::string user, password, registry;
  bool password_from_input = false;
};

// The name under which pulls look for the login: "https://host:5000/v2/" -> "host:5000".
std::string server_of(const std::string& typed) {
  const std::size_t scheme = typed.find("://");
  const std::string address = scheme == std::string::npos ? typed : typed.substr(scheme + 3);
  const std::string host = address.substr(0, address.find('/'));
  return host.empty() || host == "docker.io" || host == "index.docker.io" ? registry_of("x") : host;
}

int login(Session& session, LoginFlags flags) {
  if (flags.password_from_input) {
    if (!flags.password.empty()) return session.complain("--password and --password-stdin are mutually exclusive");
    if (flags.user.empty()) return session.complain("Must provide --username with --password-stdin");
    flags.password.assign(std::istreambuf_iterator<char>{session.console.in}, {});
    while (flags.password.ends_with('\n') || flags.password.ends_with('\r')) flags.password.pop_back();
  } else if (!flags.password.empty()) {
    session.console.err << "WARNING! Using --password via the CLI is insecure. Use --password-stdin.\n";
  }
  if (flags.user.empty()) flags.user = read_line(session.console, "Username: ");
  if (flags.password.empty()) flags.password = read_hidden_line(session.console, "Password: ");
  if (flags.user.empty() || flags.password.empty())
    return session.complain("Error: username and password are required");
  const std::string server = server_of(flags.registry);
  const auto answer =
      session.engine().post("/auth", Json{{"username", flags.user},
                                          {"password", flags.password},
                                          {"serveraddress", flags.registry.empty() ? server : flags.registry}});
  if (!answer) return session.fail(answer.refusal());
  if (auto kept = keep_login(session.console, server, flags.user, flags.password); !kept)
    return session.complain(kept.refusal().text);
  session.console.out << answer->value("Status", std::string{"Login Succeeded"}) << '\n';
  return kDone;
}

int logout(Session& session, const std::string& typed) {
  const std::string server = server_of(typed);
  auto forgotten = forget_login(session.console, server);
  if (const auto as_typed = forget_login(session.console, typed); !as_typed || *as_typed)
    forgotten = as_typed;  // release 0.2 stores a login under the typed URL
  if (!forgotten) return session.complain(forgotten.refusal().text);
  session.console.out << (*forgotten ? "Removing login credentials for " : "Not logged in to ") << server << '\n';
  return kDone;
}

}  // namespace

void add_login_commands(CLI::App& app, Session& session) {
  CLI::App* in = app.add_subcommand("login", "Authenticate to a registry");
  const auto flags = std::make_shared<LoginFlags>();
  in->add_option("-u,--username", flags->user, "Username");
  in->add_option("-p,--password", flags->password, "Password");
  in->add_flag("--password-stdin", flags->password_from_input, "Take the password from stdin");
  in->add_option("server", flags->registry);
  in->callback([=, &session] { session.action = [=, &session] { return login(session, *flags); }; });
  CLI::App* out = app.add_subcommand("logout", "Log out from a registry");
  const auto server = std::make_shared<std::string>();
  out->add_option("server", *server);
  out->callback([=, &session] { session.action = [=, &session] { return logout(session, *server); }; });
}

}  // namespace skein::cli
