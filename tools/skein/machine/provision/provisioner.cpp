#include "tools/skein/machine/provision/provisioner.h"

#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>

#include "events/base/files.h"
#include "events/base/ids.h"
#include "runtime/identity/tls_certificate.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/machine/provision/machine_files.h"
#include "tools/skein/machine/provision/skein_package.h"

namespace skein::cli {
namespace fs = std::filesystem;
namespace {

constexpr std::chrono::seconds kInstallMax{900};
constexpr long kProbeMaxMs = 10'000;
constexpr std::chrono::milliseconds kEnginePause{100};

constexpr std::chrono::seconds kReloadMax{10};

// Those that the server's certificate names.
std::vector<std::string> names_of(const MachineRecord& record, const std::string& address) {
  std::vector<std::string> out{address, "localhost", "127.0.0.1", record.name()};
  for (const std::string& each : MachineRecord::texts(record.json()["HostOptions"]["AuthOptions"], "ServerCertSANs"))
    if (std::ranges::find(out, each) == out.end()) out.push_back(each);
  return out;
}

}  // namespace

Result<SshClient> Provisioner::ssh() {
  auto address = driver_.ssh(work_);
  if (!address) return address.refusal();
  return SshClient{std::move(*address), work_.name(), work_.folder()};
}

Result<std::string> Provisioner::call(const std::vector<std::string>& words, std::chrono::seconds limit) {
  const auto client = ssh();
  if (!client) return client.refusal();
  std::string line;
  for (const std::string& word : words) line += shell_quoted(word) + " ";
  return client->run_as_root(
      {.command = "sh -s", .input = host_setup_script() + line + "\n", .limit = limit, .progress = progress_line()});
}

// Steps that take minutes say meanwhile what they do.
std::function<void(const ProgramProgress&)> Provisioner::progress_line() const {
  return [&work = work_](const ProgramProgress& now) {
    const std::string sent = now.percent_read < 0 ? now.last_line : std::to_string(now.percent_read) + " % sent";
    work.around().status(work.name(), printable("{} s: {}", now.lasted.count(), sent));
  };
}

Result<void> Provisioner::run() {
  if (auto done = work_.step("ssh", "Waiting for SSH", [this] { return wait_for_ssh(); }); !done) return done;
  if (auto done = name_host(); !done) return done;
  if (auto done = work_.step("install", "Installing Skein", [this] { return install(); }); !done) return done;
  if (auto done = configure_host(); !done) return done;
  return work_.step("start", "Starting skeind", [this] { return start(); });
}

Result<void> Provisioner::configure_host() {
  return work_.step("configure", "Writing certificates and settings", [this] { return configure(); });
}

Result<void> Provisioner::repeat(bool install) {
  forced_ = install;
  for (const char* id : {"ssh", "name", "install", "configure", "start"}) work_.undo_step(id);
  return run();
}

Result<void> Provisioner::renew_certificates() {
  if (auto may = certs_.check_may_certify(work_); !may) return may;
  for (const char* name : {"/server.pem", "/server-key.pem"}) fs::remove(work_.folder() + name);
  for (const char* id : {"configure", "start"}) work_.undo_step(id);
  if (auto done = configure_host(); !done) return done;
  return work_.step("start", "Passing the certificate to skeind", [this] { return reload(); });
}

Result<void> Provisioner::wait_for_ssh() {
  return work_.wait_for({.what = "SSH", .pause = std::chrono::milliseconds{200}}, [&]() -> Result<void> {
    const auto facts = read_facts();
    return facts ? Result<void>{} : facts.refusal();
  });
}

Result<HostSurvey> Provisioner::read_facts() {
  if (!facts_) {
    const auto told = call({"facts"}, std::chrono::seconds{20});
    if (!told) return told.refusal();
    facts_ = parse_facts(*told);
  }
  return *facts_;
}

Result<void> Provisioner::name_host() {
  if (work_.record().has_done("name") || driver_.keeps_host_name(work_)) return {};
  const auto facts = read_facts();
  if (!facts) return facts.refusal();
  if (facts->name == work_.name()) return {};
  return work_.step("name", "Setting the host's name", [this]() -> Result<void> {
    const auto done = call({"name_host", work_.name()});
    return done ? Result<void>{} : done.refusal();
  });
}

Result<bool> Provisioner::run_installer(const std::string& url) {
  const auto told = call({"run_installer", url, forced_ ? "again" : ""}, kInstallMax);
  if (!told) return told.refusal();
  facts_.reset();
  const auto facts = read_facts();
  if (!facts) return facts.refusal();
  if (!facts->version.empty()) return true;
  work_.say(last_line(*told) == "kept" ? printable("The host has Docker, so {} was not run. Installing Skein", url)
                                       : printable("{} did not install skeind. Installing it", url));
  return false;
}

Result<void> Provisioner::install() {
  auto facts = read_facts();
  if (!facts) return facts.refusal();
  if (facts->shares_programs || (facts->version == SKEIN_VERSION && !forced_)) return {};
  const std::string url = work_.record().engine().value("InstallURL", "");
  if (!url.empty()) {
    const auto has_skein = run_installer(url);
    if (!has_skein || *has_skein) return has_skein ? Result<void>{} : has_skein.refusal();
  }
  const std::string named = work_.record().engine().value("Package", "");
  return named.empty() ? install_own(*facts) : install_package(named);
}

Result<void> Provisioner::install_own(const HostSurvey& facts) {
  utsname here{};
  if (::uname(&here) == 0 && facts.machine != here.machine)
    return Refusal{Errc::unimplemented, "the host is " + facts.machine + ", but the programs here are for " +
                                            here.machine + "; name a package of skein by --engine-package"};
  const bool other_system = facts.system != system_of_this_computer();
  const bool prefer_archive = facts.installed_by.empty() ? other_system : facts.installed_by == "archive";
  const auto package = find_skein_package(work_.folder() + "/../../cache", prefer_archive);
  if (!package) return package.refusal();
  auto done = package->empty() ? install_programs(folder_of_this_program()) : install_package(*package);
  if (done || !prefer_archive || package->ends_with(kArchiveSuffix)) return done;
  return Refusal{done.refusal().code, done.refusal().text +
                                          "\nThis host needs the archive of Skein, which tools/package/package makes; "
                                          "name it by --engine-package"};
}

Result<void> Provisioner::upload(const std::string& path, const char* name) {
  const auto client = ssh();
  if (!client) return client.refusal();
  const auto done = client->run_as_root({.command = "sh -c " + shell_quoted(host_setup_script() + "upload " + name),
                                         .input_file = path,
                                         .limit = kInstallMax,
                                         .progress = progress_line()});
  return done ? Result<void>{} : done.refusal();
}

Result<void> Provisioner::install_package(const std::string& path) {
  if (auto sent = upload(path, "package"); !sent) return sent;
  const auto done = call({"install_package"}, kInstallMax);
  return done ? Result<void>{} : done.refusal();
}

Result<void> Provisioner::install_programs(const std::string& folder) {
  for (const char* name : {"skein", "skeind"})
    if (auto sent = upload(folder + "/" + name, name); !sent) return sent;
  const auto done = call({"install_programs", daemon_unit(), daemon_socket(), runtime_packages()}, kInstallMax);
  return done ? Result<void>{} : done.refusal();
}

Result<void> Provisioner::configure() {
  const auto url = driver_.url(work_), address = driver_.ip(work_);
  if (!url || !address) return url ? address.refusal() : url.refusal();
  if (auto made = certs_.certify(work_, names_of(work_.record(), *address)); !made) return made;
  const auto facts = read_facts();
  if (!facts) return facts.refusal();
  const auto environment = daemon_environment(work_.record());
  if (!environment) return environment.refusal();
  const auto file = [&](const char* name) { return read_text(work_.folder() + name); };
  const auto done = call({"configure", daemon_settings(work_.record(), *url, *facts).dump(2) + "\n", *environment,
                          file("/ca.pem"), file("/server.pem"), file("/server-key.pem")});
  return done ? Result<void>{} : done.refusal();
}

Result<void> Provisioner::start() {
  const auto started = call({"start_daemon", work_.name()}, std::chrono::seconds{120});
  return started ? wait_for_engine() : started.refusal();
}

// A daemon of an older version does not read its certificates again, so it starts anew.
Result<void> Provisioner::reload() {
  const auto told = call({"reload_daemon"});
  if (!told && told.refusal().code != Errc::fault) return told.refusal();
  if (!told) return start();
  const auto shown = work_.wait_for({.what = "the new certificate", .limit = kReloadMax, .pause = kEnginePause},
                                    [this]() -> Result<void> {
                                      auto done = ping_engine(read_text(work_.folder() + "/server.pem"));
                                      if (done) return done;
                                      return Refusal{Errc::unavailable, done.refusal().text};
                                    });
  return shown || shown.refusal().code != Errc::unavailable ? shown : start();
}

Result<void> Provisioner::ping_engine(const std::string& certificate) {
  auto files = certs_.client_files(work_);
  if (!files) return files.refusal();
  files->server = certificate;
  return ping_with(*std::move(files));
}

Result<void> Provisioner::ping_with(ClientTls files) {
  const auto url = driver_.url(work_);
  if (!url) return url.refusal();
  const auto engine = RemoteEngine::open(*url, std::move(files));
  if (!engine) return engine.refusal();
  const auto told = engine->ask({.path = "/_ping", .limit_ms = kProbeMaxMs});
  return told ? Result<void>{} : told.refusal();
}

// The key of the new authority is not kept, so it signs nothing else.
Result<void> Provisioner::admit_guest_to_engine(const std::string& folder) {
  SystemRng rng;
  const WallTime now = work_.around().now();
  const Result<TlsPair> authority = make_tls_authority("guest " + random_id(rng), now);
  const Result<TlsPair> client = authority ? issue_tls_certificate(*authority, {.name = "guest"}, now) : authority;
  if (!client) return client.refusal();
  const ClientTls files{work_.folder() + "/ca.pem", folder + "/cert.pem", folder + "/key.pem"};
  if (auto written = replace_file(folder + "/cert.pem", client->cert_pem); !written) return written;
  if (auto written = replace_file(folder + "/key.pem", client->key_pem); !written) return written;
  if (const auto told = call({"admit_guest", authority->cert_pem}); !told) return told.refusal();
  return work_.wait_for({.what = "the new certificate", .limit = kReloadMax, .pause = kEnginePause},
                        [&]() -> Result<void> {
                          const Result<void> done = ping_with(files);
                          return done ? done : Refusal{Errc::unavailable, done.refusal().text};
                        });
}

Result<void> Provisioner::admit_guest_to_ssh(const std::string& folder) {
  const Result<std::string> public_key = make_ssh_key(folder + "/id_rsa", "skein-machine-guest");
  if (!public_key) return public_key.refusal();
  const Result<SshClient> own = ssh();
  if (!own) return own.refusal();
  const auto added = own->run(
      {.command = "sh -c 'umask 077 && mkdir -p ~/.ssh && cat >>~/.ssh/authorized_keys'", .input = "\n" + *public_key});
  if (!added) return added.refusal();
  SshAddress address = own->address();
  address.key_path = folder + "/id_rsa";
  const auto tried = SshClient{std::move(address), work_.name(), work_.folder()}.run({.command = "true"});
  return tried ? Result<void>{} : tried.refusal();
}

Result<void> Provisioner::admit_guest(const std::string& folder) {
  const Result<void> admitted = admit_guest_to_engine(folder);
  return admitted ? admit_guest_to_ssh(folder) : admitted;
}

Result<void> Provisioner::wait_for_engine() {
  auto done = work_.wait_for({.what = "skeind", .limit = std::chrono::seconds{60}, .pause = kEnginePause},
                             [this] { return ping_engine(); });
  if (done || done.refusal().code != Errc::unavailable) return done;
  const auto described = call({"describe_daemon", work_.name()});
  const std::string& more = described ? *described : described.refusal().text;
  return Refusal{Errc::unavailable, done.refusal().text + "\n" + more.substr(0, more.find_last_not_of('\n') + 1)};
}

}  // namespace skein::cli
