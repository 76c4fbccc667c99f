#include "tools/skein/machine/machine_work.h"

#include <filesystem>

#include "events/base/files.h"
#include "tools/skein/client/subprocess.h"
#include "tools/skein/machine/flag_sources.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kMillisecondNs = 1'000'000;

Refusal interrupted_while(const char* what) {
  return {Errc::conflict, std::string{"interrupted while waiting for "} + what};
}

}  // namespace

MachineWork::MachineWork(MachineRecord& record, std::string folder, MachineSurroundings surroundings,
                         DriverOptions typed)
    : record_{record}, folder_{std::move(folder)}, around_{std::move(surroundings)}, typed_{std::move(typed)} {}

std::string MachineWork::path_of(const std::string& path) const {
  if (path.empty()) return path;
  const std::string here = folder_ + "/" + path.substr(path.rfind('/') + 1);
  if (path.starts_with('/') && !std::filesystem::exists(here)) return path;
  return path.starts_with('/') || std::filesystem::exists(here) ? here : folder_ + "/../../" + path;
}

Result<void> MachineWork::save() { return replace_file(folder_ + "/config.json", record_.json().dump(4)); }

Result<void> MachineWork::step(const char* id, const char* title, const Action& action) {
  if (record_.has_done(id)) return {};
  say(printable("{}...", title));
  if (const auto done = action(); !done)
    return Refusal{done.refusal().code, std::string{title} + ": " + done.refusal().text};
  record_.set_done(id, true);
  return save();
}

Result<void> MachineWork::wait_for(const Patience& patience, const Action& probe) {
  const std::int64_t end = around_.now().ns + std::chrono::nanoseconds{patience.limit}.count();
  for (;;) {
    auto found = probe();
    if (found || found.refusal().code != Errc::unavailable) return found;
    const std::int64_t left = end - around_.now().ns;
    if (around_.interrupted()) return interrupted_while(patience.what);
    if (left <= 0)
      return Refusal{Errc::unavailable, std::string{"waited "} + std::to_string(patience.limit.count()) +
                                            " s in vain for " + patience.what + ": " + found.refusal().text};
    around_.status(name(), printable("waiting for {}, {} s left: {}", patience.what, (left + kSecondNs - 1) / kSecondNs,
                                     found.refusal().text));
    around_.pause(std::min(patience.pause, std::chrono::milliseconds{left / kMillisecondNs + 1}));
  }
}

Result<std::string> MachineWork::secret(const DriverFlag& flag) const {
  if (typed_.has(flag.name) && !typed_.text(flag.name).empty()) return typed_.text(flag.name);
  const FlagSources sources{around_.environment, [this](const Printable& line) { say(line); }};
  const auto found = value_from_outside(flag, sources);
  if (!found) return found.refusal();
  if (*found) return **found;
  return invalid(std::string{"the driver needs --"} + flag.name + ", which is not kept in the store: set " +
                 flag.variable + ", or " + flag.variable + "_FILE to the path of a file with it");
}

Result<std::string> MachineWork::public_key() { return make_ssh_key(folder_ + "/id_rsa", name()); }

Result<std::string> make_ssh_key(const std::string& path, const std::string& comment) {
  if (!std::filesystem::exists(path + ".pub")) {
    std::filesystem::remove(path);  // half of a pair
    const auto made = run(
        {.words = {"ssh-keygen", "-q", "-t", "rsa", "-b", "2048", "-m", "PEM", "-N", "", "-C", comment, "-f", path}});
    if (!made) return made.refusal();
    if (made->code != 0) return Refusal{Errc::fault, "cannot make an SSH key: " + made->cause()};
  }
  return read_text(path + ".pub");
}

}  // namespace skein::cli
