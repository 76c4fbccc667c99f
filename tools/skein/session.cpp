#include "tools/skein/session.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ostream>

#include "tools/skein/client/cluster_access.h"
#include "tools/skein/client/log_position.h"

namespace skein::cli {
namespace {

// The daemon advises docker's commands, since most ask it with docker; this program has them, too. Only
// Docker's client creates networks of every driver.
Printable with_own_advice(const Printable& text) {
  static const RE2 kAdvice{R"(\bdocker ((swarm|service|node|run|load|pull|cp)\b|network\b($|[^ ]| [^c]| c[^r])))"};
  std::string own = text.text();
  RE2::GlobalReplace(&own, kAdvice, "skein \\1");
  return Printable::lines(own);
}

}  // namespace

int Session::fail(const Refusal& refusal) {
  const bool ours = refusal.detail == Detail::no_daemon;
  console.err << (ours ? "" : "Error response from daemon: ") << with_own_advice(refusal.text) << '\n';
  return kFailed;
}

int Session::complain(const Printable& text) {
  console.err << with_own_advice(text) << '\n';
  return kFailed;
}

int Session::misuse(const Printable& text) {
  console.err << text << '\n';
  return kBadUsage;
}

int Session::refuse(const Refusal& refusal) {
  return refusal.code == Errc::invalid ? misuse(refusal.text) : fail(refusal);
}

EngineClient Session::engine() const {
  EngineClient made{host};
  made.set_reason(reason);
  return made;
}

int Session::show(const Listing& listing, const ListingOptions& options) {
  const auto shown = listing.print(console, options);
  return shown ? kDone : complain(shown.refusal().text);
}

void add_text_option(CLI::App& command, const char* name, std::optional<std::string>& into, const std::string& help) {
  command.add_option_function<std::string>(
      name, [&into](const std::string& text) { into = text; }, help);
}

void ReadFlags::add_at(CLI::App& command) {
  add_text_option(command, "--at", at,
                  "Show the cluster at a time in the past: 10m (ago), \"yesterday 14:00\", a log index, a tag");
}

void ReadFlags::add_output(CLI::App& command) {
  command.add_option("--format", format, "Format output: table, json or a Go template");
  command.add_flag("-q,--quiet", quiet, "Only display IDs");
  command.add_option("-f,--filter", filters, "Filter output based on conditions provided")->allow_extra_args(false);
}

void ReadFlags::add_list(CLI::App& command) {
  add_output(command);
  add_at(command);
}

Result<ListingOptions> ReadFlags::listing() const { return parse_listing(format, quiet); }

void TimeRange::add(CLI::App& command, const char* what) {
  const auto help = [what](const char* side) {
    return fmt::format("Show {} {} a time: 10m (ago), \"yesterday 14:00\" ...", what, side);
  };
  add_text_option(command, "--since", since, help("since"));
  add_text_option(command, "--until", until, help("before"));
}

Result<void> ReadFlags::put_moment(control::Question& question, Session& session) const {
  if (!at) return {};
  if (at->empty()) return Refusal{Errc::invalid, "--at needs a time or a log index"};
  const auto moment = state_moment(session, *at);
  if (!moment) return moment.refusal();
  *question.mutable_at() = *moment;
  return {};
}

WallTime moment_shown(const Session& session, const control::Question& question, const control::Answer& answer) {
  if (!question.has_at()) return session.console.now();
  return {std::max(answer.at_ns(), question.at().time_ns())};
}

bool report_missing(Session& session, const control::Answer& answer) {
  for (const control::Missing& missing : answer.missing()) session.fail({Errc::not_found, missing.text()});
  return !answer.missing().empty();
}

ClusterAccess access_of(Session& session) {
  return {[&session](const control::Question& question) { return session.client->ask(question); },
          [&session](Command command) { return session.client->submit(std::move(command)); }};
}

Result<control::Answer> all_of(const ClusterAccess& cluster, control::Kind kind) {
  control::Question question;
  question.set_kind(kind);
  return cluster.ask(question);
}

}  // namespace skein::cli
