// certificate: ls, inspect, renew, rm, root.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/stored_fields.h"
#include "runtime/api/json/certificate_json.h"
#include "runtime/query/object_rows.h"
#include "tools/skein/commands/aggregate_commands.h"
#include "tools/skein/commands/list_command.h"
#include "tools/skein/commands/removal.h"
#include "tools/skein/format/inspect.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kRenewalLookPause{250};
constexpr std::int64_t kRenewalWait_ns = 300 * kSecondNs;

Style style_of_certificate(std::string_view state) {
  if (state == "valid") return Style::good;
  if (state == "unused") return Style::faint;
  return state == "ordering" ? Style::busy : Style::bad;
}

std::string expiry_text(const SiteCertificate& state) {
  return state.has_facts() ? rfc3339({state.facts().not_after_ns()}).substr(0, 19) + "Z" : std::string{};
}

Listing certificate_rows(const control::Answer& answer, const RowOptions& options) {
  Listing out{{{"HOST", "Name"},
               {nullptr, "ID"},
               {"SOURCE", "Source"},
               {"STATE", "State"},
               {"EXPIRES", "Expires"},
               {"MESSAGE", "Message"}}};
  std::vector<const SiteCertificate*> states;
  for (const SiteCertificate& state : answer.certificates()) states.push_back(&state);
  std::ranges::sort(states, {}, [](const SiteCertificate* state) { return std::string_view{state->spec().name()}; });
  for (const SiteCertificate* state : states) {
    const CertificateHealth health = health_of_certificate(*state, answer.cluster(), options.now);
    out.add({state->spec().name(), state->id(), certificate_source_name(*state),
             Cell{health.state, style_of_certificate(health.state)}, expiry_text(*state), health.message()});
  }
  return out;
}

// The exit code, once the renewal that was asked for in the record `index` has ended.
std::optional<int> renewal_verdict(Session& session, const SiteCertificate& before, std::uint64_t index,
                                   const control::Answer& answer, const Cluster& cluster_before) {
  const SiteCertificate& state = answer.certificates(0);
  const std::string& host = state.spec().name();
  if (state.revision() < index) return std::nullopt;
  if (state.facts().fingerprint() != before.facts().fingerprint()) {
    session.console.out << printable("{}: issued by {}, valid until {}\n", host, state.facts().issuer(),
                                     expiry_text(state));
    return kDone;
  }
  const AcmeAccount account = account_in(answer.cluster());
  const CertificateProblem& of_account = account.problem();
  if (of_account.at_ns() > account_in(cluster_before).problem().at_ns() && account.url().empty())
    return session.complain(host + ": " + of_account.text());
  if (state.problem().at_ns() > before.problem().at_ns()) return session.complain(host + ": " + state.problem().text());
  return std::nullopt;
}

int renew_certificate(Session& session, const std::string& typed, bool detach) {
  control::Question question;
  question.set_kind(control::CERTIFICATES);
  question.add_typed(typed);
  const auto before = session.ask(question);
  if (!before) return session.fail(before.refusal());
  if (report_missing(session, *before)) return kFailed;
  const SiteCertificate& state = before->certificates(0);
  Command command;
  command.mutable_renew_certificate()->set_certificate_id(state.id());
  const auto outcome = session.client->submit(command);
  if (!outcome) return session.fail(outcome.refusal());
  if (detach) {
    session.console.out << state.spec().name() << '\n';
    return kDone;
  }
  question.set_typed(0, state.id());
  const std::int64_t end_ns = session.console.now().ns + kRenewalWait_ns;
  for (; session.console.now().ns < end_ns; session.console.pause(kRenewalLookPause)) {
    const auto answer = session.ask(question);
    if (!answer && answer.refusal().code == Errc::unavailable) continue;  // a new leader goes on with it
    if (!answer) return session.fail(answer.refusal());
    if (report_missing(session, *answer)) return kFailed;
    if (const auto code = renewal_verdict(session, state, outcome->index(), *answer, before->cluster())) return *code;
  }
  return session.complain(state.spec().name() + ": not renewed yet; see \"skein certificate ls\"");
}

int print_route_root(Session& session) {
  const auto answer = session.ask({});
  if (!answer) return session.fail(answer.refusal());
  const std::string pem = singleton_in<RouteAuthority>(answer->cluster()).http_authority().root_cert_pem();
  if (pem.empty())
    return session.complain("the cluster has no root for sites yet; the first route with HTTPS makes it");
  session.console.out << Printable::lines(pem);
  return kDone;
}

void add_certificate_changes(CLI::App& group, Session& session) {
  CLI::App* renew = group.add_subcommand("renew", "Get a new certificate for a host, or repeat a failed order");
  const auto host = std::make_shared<std::string>();
  const auto detach = std::make_shared<bool>(false);
  renew->add_option("host", *host)->required();
  renew->add_flag("-d,--detach", *detach, "Do not wait for the certificate");
  renew->callback(
      [=, &session] { session.action = [=, &session] { return renew_certificate(session, *host, *detach); }; });

  CLI::App* remove = group.add_subcommand("rm", "Destroy certificates that no route uses")->alias("remove");
  const auto hosts = std::make_shared<std::vector<std::string>>();
  remove->add_option("hosts", *hosts)->required();
  const auto removal = [](const control::Answer& answer) {
    Command command;
    command.mutable_remove_certificate()->set_certificate_id(answer.certificates(0).id());
    return command;
  };
  remove->callback([=, &session] {
    session.action = [=, &session] { return remove_each(session, control::CERTIFICATES, *hosts, removal); };
  });
}

}  // namespace

void add_certificate_commands(CLI::App& app, Session& session) {
  CLI::App* group = app.add_subcommand("certificate", "Manage the certificates of routes");
  group->require_subcommand(1);
  add_list(*group, session, control::CERTIFICATES, certificate_rows);
  const auto as_json = [&session](const control::Answer& answer) {
    // Only an answer about the present names a leader.
    const WallTime now = answer.leader_id().empty() ? WallTime{answer.at_ns()} : session.console.now();
    std::vector<Json> out;
    for (const SiteCertificate& state : answer.certificates())
      out.push_back(certificate_to_json(state, answer.cluster(), now));
    return out;
  };
  add_inspect(*group, session, {control::CERTIFICATES, as_json, {}});
  add_certificate_changes(*group, session);
  group->add_subcommand("root", "Print the cluster's own root certificate for sites, for clients to trust")
      ->callback([&session] { session.action = [&session] { return print_route_root(session); }; });
}

}  // namespace skein::cli
