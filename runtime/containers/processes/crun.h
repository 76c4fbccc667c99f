// Crun: the OCI runtime and its monitor, as commands. One conmon stays with each container: it is the parent of the
// container's first process, writes its log, and leaves its exit code in a file, whatever becomes of the daemon.
//
// Is: create, start, exec, delete, and Docker's words for crun's errors. Is not: state (container_table.h).
// Facts: conmon answers on descriptor 3 (_OCI_SYNCPIPE) with {"data": pid} or {"data": -1, "message": why}; it writes
// the exit code to <bundle>/<id> and then ends, so the end of conmon is the moment when the code can be read.
// Threads: any at once. Errors: Errc::fault; create and start carry the text for the user.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/containers/oci/seccomp_cache.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/processes/sealed_program.h"
#include "runtime/containers/processes/small_namespace.h"
#include "runtime/containers/processes/systemd_stub.h"
#include "runtime/system/process.h"

namespace skein {

struct CreateCommand {
  std::string id;
  std::string bundle;             // directory of config.json; pid files, exit file and control pipes go there too
  std::string log_path;           // empty: output is thrown away
  std::int64_t log_size_max = 0;  // bytes; 0: unbounded
  bool tty = false;
  bool in = false;            // who attaches can type; else it reads nothing
  bool in_once = false;       // its input ends when a client that typed goes
  std::string program;        // argv[0], for the error text
  std::string seccomp_key{};  // from add_filter()
  // What it binds from outside its bundle. nullopt: it needs the node's whole table of mounts.
  std::optional<std::vector<std::string>> sources{};
};

// A process to start inside a running container.
struct ExecCommand {
  std::string id;
  std::string process_file;      // its part of an OCI configuration
  std::string pid_file;          // the pid inside goes here
  std::string console_socket{};  // its terminal's other end is sent there; empty: none
  int in_fd = -1, out_fd = -1, err_fd = -1;
  std::int64_t oom_score_adj = 0;  // crun 1.8 ignores the one in the process's file
  bool outlives = false;
};

struct Created {
  ProcessName init, monitor;
};

class Crun {
 public:
  // `root`: crun's own state, absolute, on a file system that a reboot empties.
  Crun(std::string crun_path, std::string conmon_path, std::string root, CgroupMode cgroup_mode,
       std::optional<SmallNamespace> small = {});

  // Adds the seccomp filter to the configuration that create() is to use; see SeccompCache::apply().
  Result<std::string> add_filter(const ContainerSpec& spec, nlohmann::json& config) const;
  Result<Created> create(const CreateCommand& command) const;
  // Returns once `init` runs the container's program, not the runtime's any more: then it gets what signals are sent.
  Result<void> start(const std::string& id, const std::string& bundle, const ProcessName& init) const;
  // For a container that an earlier daemon has recorded as created. True: that daemon has started it, too.
  bool finish_interrupted_start(const std::string& id, const ProcessName& init) const;
  // Other limits for a running container: a file with linux.resources.
  Result<void> update(const std::string& id, const std::string& resources_file) const;
  // Kills what is left of it and forgets it; fine if there is nothing.
  void remove(const std::string& id) const;
  // Starts a process inside; its exit code is that of the child to wait for.
  Result<pid_t> exec(const ExecCommand& exec) const;
  std::vector<std::string> ids() const;
  // Exists from create() to remove(). For small files that are needed while the disk is full, too.
  std::string folder(const std::string& id) const { return root_ + "/" + id; }
  // What conmon has written; not_found if it has not (yet); exhausted if no descriptor is free.
  Result<int> exit_code(const std::string& id, const std::string& bundle) const;

 private:
  // A command, with what must stay open until it has been started.
  struct Call {
    std::shared_ptr<const SealedProgram::Copy> program;
    UniqueFd mount_namespace;
    ProcessSpec process;
  };
  struct MonitorFiles {
    int answer = -1, messages = -1;
  };
  Call crun_in(UniqueFd mount_namespace) const;
  Result<Call> crun(const std::vector<std::string>& arguments) const;
  Result<Call> crun_with_all_mounts() const;  // for conmon
  ProcessSpec conmon_for(const CreateCommand& command, const ProcessSpec& runtime, const MonitorFiles& files) const;
  // `runtime` gets the call of crun that conmon is to make.
  Result<pid_t> start_monitor(const CreateCommand& command, const MonitorFiles& files, Call& runtime) const;

  const std::string conmon_path_, root_;
  const std::string nsenter_path_ = find_program("nsenter");  // may be empty
  const CgroupMode cgroup_mode_;
  const std::optional<SmallNamespace> small_;
  const SystemdStub stub_;
  const SealedProgram sealed_;
  mutable SeccompCache filters_;
};

// "executable file `x' not found in $PATH..." as Docker says it.
std::string docker_error(const std::string& crun_message, const std::string& program);

}  // namespace skein
