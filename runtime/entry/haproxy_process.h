// HaproxyProcess: starts, finds, reloads and ends this node's HAProxy, and sends it commands.
//
// HAProxy runs in the namespace of the ingress network, without privileges. Its listening sockets are opened here, in
// the node's namespace, so it sees the addresses of clients. It outlives the daemon. One thread at a time; calls block.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/entry/haproxy_answers.h"
#include "runtime/entry/haproxy_config.h"
#include "runtime/system/gate.h"
#include "runtime/system/process.h"

namespace skein::entry {

class HaproxyProcess {
 public:
  // Finds the process that an earlier daemon has started. Closing `gate` interrupts waits.
  HaproxyProcess(std::string exec_root, const Gate& gate);

  const ProcessName& master() const { return master_; }
  // Starts or reloads it; replaces one that does not answer. If a reload fails, it serves what it served before.
  Result<void> load(const ProxyContent& content);
  // Ends it with all its connections, and removes its folder.
  void end();

  std::string namespace_path(const ProxyContent& content) const;  // of the ingress network
  std::optional<Workers> workers() const;
  Result<std::string> ask(std::uint64_t worker, const std::string& command) const;
  void kill_if_silent(std::uint64_t replaced_worker) const;
  void limit_log() const;
  UniqueFd open_requests() const;  // the pipe to which it writes a line for each request

 private:
  Result<std::string> ask_master(const std::string& command) const;
  Result<void> write_files(const ProxyContent& content, gid_t group, std::uint64_t reloads) const;
  Result<void> start(const ProxyContent& content, int network_namespace);
  Result<void> reload(const ProxyContent& content);
  Result<void> await_worker(const std::optional<Workers>& before) const;
  bool answers() const;
  Refusal alerts() const;
  void terminate();

  std::string exec_root_;
  std::string folder_;
  const Gate& gate_;
  ProcessName master_;
  // A master that lacks the pipe and finishes its connections. It is replaced, because a reload cannot add the pipe.
  ProcessName former_;
  bool logs_requests_ = false;
  bool is_child_ = false;
  bool has_ipv6_ = false;
};

}  // namespace skein::entry
