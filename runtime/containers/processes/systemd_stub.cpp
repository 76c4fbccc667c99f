#include "runtime/containers/processes/systemd_stub.h"

#include <spdlog/spdlog.h>
#include <sys/mman.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "events/base/files.h"
#include "runtime/containers/processes/program_files.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

// A script would pass the stub on to programs that may need the library. The loader's warnings count as a failure,
// because they would appear in the output of containers.
Result<void> try_with_preload(const std::string& program, const std::string& preload) {
  if (!is_elf_file(program)) return Refusal{Errc::fault, "it is not a compiled program"};
  const UniqueFd errors{::memfd_create("errors", MFD_CLOEXEC)};
  if (!errors) return Refusal{Errc::fault, "cannot create a file for its messages"};
  const Result<int> code = run({.argv = {program, "--version"},
                                .extra_env = {preload, "LD_BIND_NOW=1"},
                                .output_path = {},
                                .err_fd = errors.get()});
  if (!code) return code.refusal();
  const std::string printed = read_file(path_of_descriptor(errors.get())).value_or("cannot read its messages");
  if (*code == 0 && printed.empty()) return {};
  return Refusal{Errc::fault, fmt::format("exit code {}: {}", *code, printed.substr(0, printed.find('\n')))};
}

}  // namespace

SystemdStub::SystemdStub(std::vector<std::string> programs)
    : programs_{std::move(programs)},
      library_{sealed_file("systemd-stub", systemd_stub_bytes())},
      preload_{"LD_PRELOAD=" + path_of_descriptor(library_.get())} {
  std::erase(programs_, "");
  (void)environment();  // the first trial, which concurrent starts would each make
}

bool SystemdStub::try_programs() const {
  return std::ranges::all_of(programs_, [this](const std::string& program) {
    const Result<void> ran = library_ ? try_with_preload(program, preload_)
                                      : Refusal{Errc::fault, "cannot create an executable file in memory"};
    if (!ran)
      spdlog::info("containers: starts are slower without the stub of libsystemd program={:?} reason={:?}", program,
                   ran.refusal().text);
    return static_cast<bool>(ran);
  });
}

std::vector<std::string> SystemdStub::environment() const {
  std::string versions;
  for (const std::string& program : programs_) versions += version_of_file(program) + "\n";
  std::shared_ptr<const Trial> trial = trial_.get();
  if (!trial || trial->versions != versions) {
    trial = std::make_shared<const Trial>(Trial{std::move(versions), try_programs()});
    trial_.set_shared(trial);
  }
  if (!trial->has_passed) return {};
  return {preload_};
}

}  // namespace skein
