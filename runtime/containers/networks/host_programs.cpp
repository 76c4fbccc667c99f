#include "runtime/containers/networks/host_programs.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "events/base/files.h"
#include "netmesh/kernel/wireguard.h"
#include "netmesh/proxy/proxy_process.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

UniqueFd memory_file() { return UniqueFd{::memfd_create("skein", MFD_CLOEXEC)}; }

std::string memory_file_text(const UniqueFd& file) { return read_text(fmt::format("/proc/self/fd/{}", file.get())); }

Result<std::string> run_with_input(const std::string& name, ProcessSpec process, const std::string& input) {
  const UniqueFd in = memory_file(), out = memory_file(), errors = memory_file();
  if (!in || !out || !errors || ::pwrite(in.get(), input.data(), input.size(), 0) != std::ssize(input))
    return Refusal{Errc::fault, fmt::format("cannot start {}: {}", name, std::strerror(errno))};
  process.oom_score_adj.clear();
  process.in_fd = in.get();
  process.out_fd = out.get();
  process.err_fd = errors.get();
  const Result<int> status = run(process);
  if (!status) return status.refusal();
  if (*status == 0) return memory_file_text(out);
  const std::string said = memory_file_text(errors);
  return Refusal{Errc::fault, fmt::format("{} ended with status {}: {}", name, *status,
                                          said.substr(0, said.find_last_not_of('\n') + 1))};
}

// Empty: it is not installed.
std::string host_program_path(const std::string& name) {
  if (std::string path = find_program(name); !path.empty()) return path;
  return ::access(("/usr/sbin/" + name).c_str(), X_OK) == 0 ? "/usr/sbin/" + name : "";
}

}  // namespace

Result<std::string> run_host_program(const std::vector<std::string>& words, const std::string& input) {
  ProcessSpec process;
  process.argv = words;
  process.argv.front() = host_program_path(words.front());
  if (process.argv.front().empty()) return Refusal{Errc::not_found, words.front() + " is not installed"};
  return run_with_input(words.front(), std::move(process), input);
}

bool has_wireguard() {
  return !host_program_path("wg").empty() &&
         ((!host_program_path("wireguard-go").empty() && path_exists("/dev/net/tun")) || mesh::has_kernel_wireguard());
}

Result<void> start_network_proxy(const std::string& folder, const std::string& resolv_conf) {
  ProcessSpec process;
  process.argv = {"/proc/self/exe", kNetworkProxyWord, folder, resolv_conf};
  process.extra_env = {
      "MALLOC_CONF=background_thread:false,narenas:1,dirty_decay_ms:0"};  // it forks, and is mostly idle
  const Result<std::string> started = run_with_input("the network proxy", std::move(process), "");
  if (!started) return started.refusal();
  return {};
}

int run_network_proxy(const std::vector<std::string>& arguments) {
  if (arguments.size() == 2) return mesh::run_proxy_process({arguments[0], arguments[1]});
  fmt::print(stderr, "skeind {}: only skeind starts this command\n", kNetworkProxyWord);
  return 1;
}

}  // namespace skein
