// doctor: looks at this machine, and says what keeps Skein from working well on it.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>

#include "runtime/system/system_ports.h"
#include "runtime/system/work_pool.h"
#include "tools/skein/commands/certificate_findings.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/commands/node_findings.h"
#include "tools/skein/commands/route_commands.h"
#include "tools/skein/commands/volume_findings.h"
#include "tools/skein/doctor/diagnosis.h"
#include "tools/skein/doctor/machine_reader.h"
#include "tools/skein/doctor/paths/certificate_reader.h"
#include "tools/skein/doctor/paths/cluster_reader.h"
#include "tools/skein/doctor/paths/forward_probe.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

struct DoctorFlags {
  std::string data_root;            // empty: the daemon's
  std::string exec_root;            // empty: the folder of the daemon's socket
  std::optional<std::string> join;  // address of a manager
  bool faults_only = false;
};

void print(Terminal& console, const Finding& finding) {
  const Printable mark = finding.is_fault ? dressed(console, Style::bad, printable("fault"))
                                          : dressed(console, Style::busy, printable("note "));
  console.out << mark << printable("  {}\n       {}\n", finding.what, finding.consequence);
  if (!finding.mend.empty()) console.out << printable("       -> {}\n", finding.mend);
}

constexpr std::chrono::seconds kStallTime{10};

// A call to a frozen disk cannot be interrupted, so another thread says what the command is waiting for.
template <class Work>
auto with_stall_notice(Terminal& console, const Finding& stall, const Work& work) {
  WorkPool notifier{1};
  notifier.post_after(kStallTime, [&] {
    print(console, stall);
    console.out.flush();
  });
  return work();
}

std::string data_folder(Session& session, const DoctorFlags& flags) {
  std::string folder = flags.data_root;
  if (folder.empty()) {
    const auto about = session.engine().get("/info");
    folder = about ? about->value("DockerRootDir", "") : "/var/lib/skein";
  }
  return std::filesystem::exists(folder) ? folder : "/var/lib";
}

// With this plugin, Docker's client sends `docker build` to a BuildKit. Source of the folders: docker/cli cli-plugins.
bool builds_by_buildx(const Terminal& console) {
  if (console.environment("DOCKER_BUILDKIT") == "0") return false;
  const std::string config = console.environment("DOCKER_CONFIG");
  const std::vector<std::string> folders{config.empty() ? console.environment("HOME") + "/.docker" : config,
                                         "/usr/local/lib/docker", "/usr/local/libexec/docker", "/usr/lib/docker",
                                         "/usr/libexec/docker"};
  return std::ranges::any_of(folders, [](const std::string& folder) {
    return ::access((folder + "/cli-plugins/docker-buildx").c_str(), X_OK) == 0;
  });
}

int examine(Session& session, const DoctorFlags& flags) {
  if (flags.join == "") return session.misuse("--join needs the address of a manager");
  if (::geteuid() != 0) return session.misuse("skein doctor must run as root");
  const std::string folder = with_stall_notice(
      session.console,
      {false, "The daemon has not answered for 10 s.", "It is stopped by a signal, or its disk hangs. Still waiting.",
       "ps -o pid,stat,wchan -C skeind"},
      [&] { return data_folder(session, flags); });
  MachineFacts facts =
      with_stall_notice(session.console,
                        {false, "The checks of this machine have not ended after 10 s.",
                         "The disk of " + folder + " may hang or be frozen. Still waiting.", "dmesg | tail"},
                        [&] { return read_machine(folder); });
  const SystemClock clock;
  facts.forwarding = try_forwarding(folder);
  facts.certificate = read_certificate(folder, clock.now());
  if (!flags.join) {
    auto engine = session.engine();
    const std::string beside_socket = std::filesystem::path{engine.socket()}.parent_path();
    read_cluster(engine, flags.exec_root.empty() ? beside_socket : flags.exec_root, clock, facts);
  } else {
    facts.managers.push_back(read_manager(*flags.join, clock));
  }
  std::vector<Finding> findings = diagnose(facts);
  if (builds_by_buildx(session.console))
    findings.push_back({false, "Docker's client has the plugin buildx",
                        "docker build and docker compose build do not use the builder of this node",
                        "export DOCKER_BUILDKIT=0"});
  if (!flags.join) {
    std::ranges::move(node_findings(session), std::back_inserter(findings));
    std::ranges::move(volume_findings(session), std::back_inserter(findings));
    std::ranges::move(route_findings(session), std::back_inserter(findings));
    std::ranges::move(certificate_findings(session), std::back_inserter(findings));
    std::ranges::move(setting_findings(session), std::back_inserter(findings));
  }
  bool has_fault = false;
  for (const Finding& finding : findings) {
    has_fault = has_fault || finding.is_fault;
    if (finding.is_fault || !flags.faults_only) print(session.console, finding);
  }
  if (!has_fault && !flags.faults_only) session.console.out << printable("This machine is ready for Skein.\n");
  return has_fault ? kFailed : kDone;
}

}  // namespace

void add_doctor_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("doctor", "Check this machine for problems that affect Skein");
  const auto flags = std::make_shared<DoctorFlags>();
  command->add_option("--data-root", flags->data_root,
                      "Folder of the daemon's state (default: that of the running daemon, or /var/lib/skein)");
  command->add_option("--exec-root", flags->exec_root, "The daemon's --exec-root (default: the folder of its socket)");
  add_text_option(*command, "--join", flags->join,
                  "Also check the connection to this manager, which the machine is to join");
  command->add_flag("--faults-only", flags->faults_only, "Print only faults");
  command->callback([=, &session] { session.action = [=, &session] { return examine(session, *flags); }; });
}

}  // namespace skein::cli
