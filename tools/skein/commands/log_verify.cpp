#include "tools/skein/commands/log_verify.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "events/base/clock.h"
#include "runtime/proof/exit_on_damaged_page.h"
#include "runtime/proof/stopped_log.h"
#include "runtime/proof/stopped_repair.h"
#include "tools/skein/flags/hidden_line.h"
#include "tools/skein/format/log_progress.h"

namespace skein::cli {
namespace {

struct VerifyFlags {
  bool deep = false, repair = false;
  std::optional<std::string> data_root, from;
};

void print_verified(Session& session, const VerifiedLog& log, double seconds, bool deep) {
  session.console.out << printable("{} records verified in {:.2f} s: the chain is intact\n", log.records, seconds);
  if (deep)
    session.console.out << printable("{} payloads and {} snapshots are intact, and the records give the same state\n",
                                     log.payloads, log.snapshots);
}

int verify_by_daemon(Session& session, const VerifyFlags& flags) {
  control::VerifyRequest request;
  request.set_deep(flags.deep);
  request.set_repair(flags.repair);
  const auto report = with_log_progress(
      session.console, [&](const auto& progress) { return session.client->verify(request, progress); });
  if (!report) {
    const int code = session.fail(report.refusal());
    if (report.refusal().code == Errc::unavailable && !session.client->node_state())
      session.console.err << "To check the files of a stopped manager, add --data-root with its data root, "
                             "by default /var/lib/skein\n";
    return code;
  }
  if (report->repaired() > 0)
    session.console.out << printable("{} damaged records were replaced by copies from another manager\n",
                                     report->repaired());
  print_verified(session, {report->records(), report->payloads(), report->snapshots()}, report->seconds(),
                 report->deep());
  if (flags.deep && !report->deep())
    return session.complain("Payloads and snapshots were not checked: that needs a manager's own log");
  return kDone;
}

Result<StoppedLog> open_stopped_log(Session& session, const std::string& path, const std::string& known_key) {
  if (!known_key.empty())
    if (auto log = StoppedLog::open(path, [&](const std::string&) { return known_key; });
        log || log.refusal().code != Errc::unauthenticated)
      return log;
  return StoppedLog::open(path, [&session](const std::string& folder) {
    return read_hidden_line(session.console, session.console.terminal ? "Unlock key for " + folder + ": " : "");
  });
}

Result<void> repair_files(Session& session, StoppedLog& log, const std::optional<std::string>& from_path) {
  std::optional<StoppedLog> from;
  if (from_path) {
    Result<StoppedLog> opened = open_stopped_log(session, *from_path, log.unlock_key());
    if (!opened) return opened.refusal();
    from.emplace(std::move(*opened));
  }
  const ExitOnDamagedPage on_crash;
  const Result<StoppedRepair> repaired = with_log_progress(session.console, [&](const auto& progress) {
    return repair_stopped_log(log, from ? &*from : nullptr, {progress});
  });
  if (!repaired) return repaired.refusal();
  if (repaired->records > 0)
    session.console.out << printable("{} damaged records were replaced by copies from {}\n", repaired->records,
                                     from_path.value_or("another manager"));
  if (repaired->snapshots > 0)
    session.console.out << printable("{} damaged snapshots were removed; the records give their states again\n",
                                     repaired->snapshots);
  return {};
}

int verify_files(Session& session, const std::string& data_root, const VerifyFlags& flags) {
  const auto fail = [&session](const Refusal& why) { return session.complain("Error: " + why.text); };
  Result<StoppedLog> log = open_stopped_log(session, data_root, {});
  if (!log) return fail(log.refusal());
  if (Result<void> repaired = flags.repair ? repair_files(session, *log, flags.from) : Result<void>{}; !repaired)
    return fail(repaired.refusal());
  const WallTime began = session.console.now();
  const Result<StoppedLogReport> report =
      with_log_progress(session.console, [&](const auto& progress) { return log->verify(flags.deep, {progress}); });
  if (!report) return fail(report.refusal());
  const auto ns = static_cast<double>(session.console.now().ns - began.ns);
  print_verified(session, report->verified, ns / static_cast<double>(kSecondNs), flags.deep);
  if (report->signed_records > 0)
    session.console.out << printable("The first {} records are those that this manager has signed\n",
                                     report->signed_records);
  return kDone;
}

int verify_log_as_typed(Session& session, const VerifyFlags& flags) {
  if (flags.from && (!flags.repair || !flags.data_root))
    return session.misuse("--from needs --repair and --data-root: stop skeind, and name its data root");
  return flags.data_root ? verify_files(session, *flags.data_root, flags) : verify_by_daemon(session, flags);
}

}  // namespace

void add_verify_command(CLI::App& log, Session& session) {
  CLI::App* command = log.add_subcommand("verify", "Check that the whole log is intact");
  const auto flags = std::make_shared<VerifyFlags>();
  command->add_flag("--deep", flags->deep, "Check payloads, snapshots and the state that they hold, too");
  command->add_flag("--repair", flags->repair, "Replace damaged records by copies from another manager");
  add_text_option(*command, "--data-root", flags->data_root,
                  "Read a stopped manager's data root, a copy or an unpacked backup, without a daemon");
  add_text_option(*command, "--from", flags->from, "Take the copies for --repair from such a folder");
  command->callback([=, &session] { session.action = [=, &session] { return verify_log_as_typed(session, *flags); }; });
}

}  // namespace skein::cli
