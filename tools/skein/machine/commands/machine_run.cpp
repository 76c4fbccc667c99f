#include "tools/skein/machine/commands/machine_run.h"

#include <algorithm>
#include <filesystem>
#include <istream>
#include <thread>

#include "tools/skein/client/subprocess.h"

namespace skein::cli {
namespace {

// docker-machine's own place, so that its machines are there, too.
std::string store_path(const Terminal& console, const std::string& typed) {
  if (!typed.empty()) return std::filesystem::absolute(typed).lexically_normal().string();
  const std::string set = console.environment("MACHINE_STORAGE_PATH");
  return set.empty() ? console.environment("HOME") + "/.docker/machine" : std::filesystem::absolute(set).string();
}

CertPaths cert_paths(const Terminal& console, const CertPaths& typed) {
  const auto value = [&](const std::string& flag, const char* variable) {
    return flag.empty() ? console.environment(variable) : flag;
  };
  return {value(typed.authority, "MACHINE_TLS_CA_CERT"), value(typed.authority_key, "MACHINE_TLS_CA_KEY"),
          value(typed.client, "MACHINE_TLS_CLIENT_CERT"), value(typed.client_key, "MACHINE_TLS_CLIENT_KEY")};
}

std::string user_of(const Terminal& console) {
  const std::string user = console.environment("USER");
  return user.empty() ? "root" : user;
}

}  // namespace

MachineRun::MachineRun(Session& session, const MachineFlags& flags)
    : session_{session},
      store_{store_path(session.console, flags.storage_path)},
      certs_{store_, cert_paths(session.console, flags.certs), user_of(session.console)},
      status_{StatusLine::on_out(session.console)} {
  if (!flags.debug && session.console.environment("MACHINE_DEBUG").empty()) return;
  show_programs([this](const std::string& line) {
    const std::lock_guard lock{output_};
    session_.console.err << Printable::lines(line) << '\n';
  });
}

MachineSurroundings MachineRun::surroundings() {
  return {.say = [this](const std::string& machine, const Printable& line) { print_line(machine, line); },
          .status = [this](const std::string& machine, const Printable& line) { print_status(machine, line); },
          .now = session_.console.now,
          .pause = session_.console.pause,
          .environment = session_.console.environment,
          .interrupted = [this] { return interrupt_ != nullptr && interrupt_->came(); }};
}

void MachineRun::print_line(const std::string& machine, const Printable& line) {
  const std::lock_guard lock{output_};
  status_.clear();
  session_.console.out << printable("({}) {}\n", machine, line) << std::flush;
}

void MachineRun::print_status(const std::string& machine, const Printable& line) {
  const std::lock_guard lock{output_};
  status_.show(printable("({}) {}", machine, line));
}

Result<std::vector<std::string>> MachineRun::chosen(const std::vector<std::string>& typed) const {
  if (!typed.empty()) return typed;
  if (store_.has("default")) return std::vector<std::string>{"default"};
  return invalid("Error: No machine name(s) specified and no \"default\" machine exists");
}

Result<std::unique_ptr<KnownMachine>> MachineRun::open(const std::string& name) {
  auto record = store_.load(name);
  if (!record) return record.refusal();
  const Driver& driver = driver_of(*record);
  return std::make_unique<KnownMachine>(std::move(*record), driver, store_.folder_of(name), surroundings());
}

Result<RemoteEngine> MachineRun::engine(KnownMachine& machine) const {
  const auto url = machine.driver.url(machine.work);
  if (!url) return url.refusal();
  auto files = certs_.client_files(machine.work);
  if (!files && url->starts_with("tcp://") && machine.driver.has_ssh()) return files.refusal();
  return RemoteEngine::open(*url, files ? std::move(*files) : ClientTls{});
}

int MachineRun::on_names(const std::vector<std::string>& names, const Named& action) {
  std::vector<Result<void>> outcomes(names.size());
  {
    std::vector<std::jthread> threads;
    threads.reserve(names.size());
    for (std::size_t i = 0; i < names.size(); ++i) threads.emplace_back([&, i] { outcomes[i] = action(names[i]); });
  }
  status_.clear();
  int code = kDone;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (outcomes[i]) continue;
    if (names.size() > 1) session_.console.err << names[i] << ": ";
    session_.console.err << Printable::lines(outcomes[i].refusal().text) << '\n';
    code = kFailed;
  }
  return code;
}

int MachineRun::change_names(const std::vector<std::string>& typed, const Named& action) {
  std::vector<std::string> names;
  for (const std::string& name : typed)
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  const InterruptNoted interrupt;
  interrupt_ = &interrupt;
  const int code = on_names(names, action);
  interrupt_ = nullptr;
  return code;
}

int MachineRun::change(const std::vector<std::string>& typed, const Known& action) {
  const auto names = chosen(typed);
  if (!names) return session_.complain(names.refusal().text);
  return change_names(*names, [&](const std::string& name) -> Result<void> {
    if (!store_.has(name)) return store_.load(name).refusal();
    const auto lock = store_.lock(name);
    if (!lock) return lock.refusal();
    const auto machine = open(name);
    return machine ? action(**machine) : machine.refusal();
  });
}

int MachineRun::read(const std::string& typed, const Known& action) {
  const auto names = chosen(typed.empty() ? std::vector<std::string>{} : std::vector{typed});
  if (!names) return session_.complain(names.refusal().text);
  const auto machine = open(names->front());
  if (!machine) return session_.complain(machine.refusal().text);
  const auto done = action(**machine);
  return done ? kDone : session_.complain(done.refusal().text);
}

Result<bool> MachineRun::confirms(const Printable& question, const char* flag) {
  session_.console.out << question << " (y/n): " << std::flush;
  std::string answer;
  if (!std::getline(session_.console.in, answer)) {
    session_.console.out << '\n';
    return Refusal{Errc::failed_precondition,
                   std::string{"There was no answer, so nothing was done. Type "} + flag + " to skip the question"};
  }
  return answer == "y" || answer == "Y" || answer == "yes";
}

}  // namespace skein::cli
