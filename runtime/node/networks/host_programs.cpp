#include "runtime/node/networks/host_programs.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "events/base/files.h"
#include "runtime/containers/processes/process.h"

namespace skein {
namespace {

UniqueFd memory_file() { return UniqueFd{::memfd_create("skein", MFD_CLOEXEC)}; }

std::string memory_file_text(const UniqueFd& file) { return read_text(fmt::format("/proc/self/fd/{}", file.get())); }

}  // namespace

Result<std::string> run_host_program(const std::vector<std::string>& words, const std::string& input) {
  ProcessSpec process;
  process.argv = words;
  std::string& program = process.argv.front();
  program = find_program(words.front());
  if (program.empty()) program = "/usr/sbin/" + words.front();
  if (::access(program.c_str(), X_OK) != 0) return Refusal{Errc::not_found, words.front() + " is not installed"};
  const UniqueFd in = memory_file(), out = memory_file(), errors = memory_file();
  if (!in || !out || !errors || ::pwrite(in.get(), input.data(), input.size(), 0) != std::ssize(input))
    return Refusal{Errc::fault, fmt::format("cannot start {}: {}", program, std::strerror(errno))};
  process.in_fd = in.get();
  process.out_fd = out.get();
  process.err_fd = errors.get();
  const Result<int> status = run(process);
  if (!status) return status.refusal();
  if (*status == 0) return memory_file_text(out);
  const std::string said = memory_file_text(errors);
  return Refusal{Errc::fault, fmt::format("{} ended with status {}: {}", words.front(), *status,
                                          said.substr(0, said.find_last_not_of('\n') + 1))};
}

}  // namespace skein
