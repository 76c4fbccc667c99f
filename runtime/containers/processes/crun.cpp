#include "runtime/containers/processes/crun.h"

#include <fcntl.h>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <span>
#include <sstream>
#include <thread>
#include <utility>

#include "events/base/files.h"
#include "runtime/containers/processes/program_files.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

constexpr int kAnswerTimeoutMs = 120'000;
// The pause between two looks begins with one step and grows by one, up to ten: two seconds in all.
constexpr std::chrono::microseconds kProgramLookStep{200};
constexpr int kProgramLookStepsMax = 10;
constexpr int kProgramLooksMax = 1000;

std::string without_line_end(std::string text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
  return text;
}

// conmon's answer is one line; the pipe's other end stays open for as long as it lives, so there is no end to wait for.
Result<std::string> read_answer(int fd) {
  std::string text;
  std::array<char, 4096> block;
  while (text.find('\n') == std::string::npos) {
    struct pollfd waiting = {fd, POLLIN, 0};
    if (::poll(&waiting, 1, kAnswerTimeoutMs) == 0) return Refusal{Errc::fault, "conmon does not respond"};
    const auto n = ::read(fd, block.data(), block.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    text.append(block.data(), static_cast<std::size_t>(n));
  }
  return text;
}

// The file that a process runs, by device and inode.
std::pair<dev_t, ino_t> program_of(pid_t pid) {
  struct stat info = {};
  ::stat(("/proc/" + std::to_string(pid) + "/exe").c_str(), &info);
  return {info.st_dev, info.st_ino};
}

// Whether a process has called execve since it was forked.
bool has_executed(pid_t pid) {
  constexpr unsigned kForkedWithoutExec = 0x40;  // PF_FORKNOEXEC
  const ProcessStat stat = stat_of_process(pid);
  return stat.state != 0 && (stat.flags & kForkedWithoutExec) == 0;
}

// For at most two seconds.
template <class Condition>
void wait_while(const Condition& holds) {
  for (int look = 1; look <= kProgramLooksMax && holds(); ++look)
    std::this_thread::sleep_for(std::min(look, kProgramLookStepsMax) * kProgramLookStep);
}

void suspend(const ProcessName& process) {
  const auto runs = [&] { return process.alive() && stat_of_process(process.pid).state != 'T'; };
  if (signal_process(process, SIGSTOP)) wait_while(runs);
}

// All that `crun start` does for a container without hooks. False: nothing was done. The file is removed last: without
// it, a later daemon could not release the process.
//
// If a daemon is killed after opening the FIFO and before writing, crun 1.8 reads end-of-file in a loop. It exits if a
// read finds a writer but no data. So a process that is older than this daemon is stopped during the open and write.
bool release_first_process(const std::string& state_folder, const ProcessName& init) {
  static const ProcessName own = name_process(::getpid());
  const bool is_inherited = init.start_time <= own.start_time;
  if (is_inherited) suspend(init);
  const std::string path = state_folder + "/exec.fifo";
  const UniqueFd reader_is_there{::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
  const UniqueFd fifo{reader_is_there ? ::open(path.c_str(), O_RDWR | O_CLOEXEC) : -1};  // cannot cause SIGPIPE
  const char word = 0;
  const bool is_written = fifo && ::write(fifo.get(), &word, 1) == 1;
  if (is_inherited) signal_process(init, SIGCONT);
  if (is_written) ::unlink(path.c_str());
  return is_written;
}

Result<pid_t> created_pid(const std::string& answer, const CreateCommand& command, const UniqueFd& messages) {
  const auto line = json_or_null(answer);
  if (!line.is_object()) {
    const std::string printed = read_text(path_of_descriptor(messages.get()));
    return Refusal{Errc::fault, "conmon exited without a result: " + without_line_end(printed)};
  }
  const auto pid = line.value("data", -1);
  if (pid > 0) return pid;
  return Refusal{Errc::fault,
                 docker_error(without_line_end(line.value("message", "no reason given")), command.program)};
}

// The first two are the words of crun 1.8, which says "not permitted" of a folder; the others those of crun 1.21.
bool cannot_be_executed(const std::string& crun_message) {
  return crun_message.starts_with("open executable: Permission denied") ||
         crun_message.starts_with("open executable: Operation not permitted") ||
         (crun_message.starts_with("the path `") &&
          (crun_message.find("` exists but it is not executable") != std::string::npos ||
           crun_message.find("` is not a regular file") != std::string::npos));
}

// crun 1.21 adds "in $PATH" only to a name without a slash.
bool executable_is_missing(const std::string& crun_message) {
  return crun_message.find("executable file `") != std::string::npos &&
         crun_message.find("` not found") != std::string::npos;
}

void add_stream_options(const CreateCommand& command, std::vector<std::string>& argv) {
  if (command.tty) argv.emplace_back("-t");
  if (command.in) argv.emplace_back("-i");
  if (command.in && !command.in_once) argv.emplace_back("--leave-stdin-open");
  if (command.log_size_max > 0 && !command.log_path.empty())
    argv.insert(argv.end(), {"--log-size-max", std::to_string(command.log_size_max)});
}

}  // namespace

Crun::Crun(std::string crun_path, std::string conmon_path, std::string root, CgroupMode cgroup_mode,
           std::optional<SmallNamespace> small)
    : conmon_path_{std::move(conmon_path)},
      root_{std::move(root)},
      cgroup_mode_{cgroup_mode},
      small_{std::move(small)},
      stub_{{crun_path, conmon_path_, nsenter_path_}},
      sealed_{std::move(crun_path), root_ + "-program"} {}

Result<std::string> Crun::add_filter(const ContainerSpec& spec, nlohmann::json& config) const {
  return filters_.apply(spec, sealed_.current()->version, config);
}

ProcessSpec Crun::conmon_for(const CreateCommand& command, const ProcessSpec& runtime,
                             const MonitorFiles& files) const {
  ProcessSpec conmon{.argv = {conmon_path_,
                              "--api-version",
                              "1",
                              "-c",
                              command.id,
                              "-u",
                              command.id,
                              "-n",
                              command.id,
                              "-r",
                              runtime.argv.front(),
                              "-b",
                              command.bundle,
                              "-p",
                              command.bundle + "/init.pid",
                              "--sync",
                              "--exit-dir",
                              command.bundle,
                              "--persist-dir",
                              folder(command.id),
                              "--full-attach",
                              "--no-sync-log",
                              "--log-level",
                              "error",
                              "-l",
                              command.log_path.empty() ? "none" : "k8s-file:" + command.log_path},
                     .extra_env = runtime.extra_env,
                     .mount_namespace = runtime.mount_namespace,
                     .sync_fd = files.answer,
                     .output_path = {},
                     .out_fd = files.messages,
                     .err_fd = files.messages,
                     .oom_score_adj = {},
                     .folder = command.bundle};  // it creates the file "oom" there
  // Without CHARSET, GLib loads its converters, and refuses arguments that are not ASCII.
  conmon.extra_env.insert(conmon.extra_env.end(), {"_OCI_SYNCPIPE=3", "CHARSET=UTF-8"});
  add_stream_options(command, conmon.argv);
  for (const std::string& argument : std::span{runtime.argv}.subspan(1)) {
    conmon.argv.insert(conmon.argv.end(), {"--runtime-arg", argument});
  }
  return conmon;
}

// Detaching it here is cheaper than the fork that conmon makes without --sync.
Result<pid_t> Crun::start_monitor(const CreateCommand& command, const MonitorFiles& files, Call& runtime) const {
  if (small_ && command.sources && !command.tty) {  // conmon has the socket for a terminal in /tmp
    std::vector<std::string> paths = *command.sources;
    paths.push_back(command.bundle);
    runtime = crun_in({});
    runtime.process.mount_namespace = small_->fd();
    const Result<ProcessSetup> copy = SmallNamespace::copy_with(paths);
    Result<pid_t> monitor = copy ? spawn_detached(conmon_for(command, runtime.process, files), *copy) : copy.refusal();
    if (monitor) return monitor;
    spdlog::debug("containers: a start copies all mounts of the node reason={:?}", monitor.refusal().text);
  }
  Result<Call> whole = crun_with_all_mounts();
  if (!whole) return whole.refusal();
  runtime = *std::move(whole);
  return spawn_detached(conmon_for(command, runtime.process, files));
}

Result<Created> Crun::create(const CreateCommand& command) const {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Refusal{Errc::fault, "cannot create a pipe for conmon"};
  const UniqueFd ours{ends[0]};
  UniqueFd theirs{ends[1]};
  const UniqueFd messages{::memfd_create("conmon", MFD_CLOEXEC)};  // it prints only until it starts crun
  Call runtime;
  const Result<pid_t> monitor = start_monitor(command, {.answer = theirs.get(), .messages = messages.get()}, runtime);
  theirs.reset();
  if (!monitor) return monitor.refusal();
  std::ofstream{command.bundle + "/conmon.pid"} << *monitor;  // needed only if the record is lost
  const auto answer = read_answer(ours.get());
  if (!answer) return answer.refusal();
  const auto pid = created_pid(*answer, command, messages);
  if (!pid) return pid.refusal();
  filters_.learn(command.seccomp_key, folder(command.id));
  return Created{name_process(*pid), name_process(*monitor)};
}

Crun::Call Crun::crun_in(UniqueFd mount_namespace) const {
  Call call{sealed_.current(), std::move(mount_namespace), {}};
  call.process.argv = {call.program->path, "--root", root_, "--cgroup-manager", "cgroupfs"};
  call.process.extra_env = stub_.environment();
  call.process.mount_namespace = call.mount_namespace.get();
  return call;
}

Result<Crun::Call> Crun::crun(const std::vector<std::string>& arguments) const {
  Result<UniqueFd> whole = small_ ? UniqueFd{} : whole_namespace_for_crun(cgroup_mode_);
  if (!whole) return whole.refusal();
  Call call = crun_in(*std::move(whole));
  if (small_) call.process.mount_namespace = small_->fd();
  call.process.argv.insert(call.process.argv.end(), arguments.begin(), arguments.end());
  return call;
}

Result<Crun::Call> Crun::crun_with_all_mounts() const {
  Result<UniqueFd> whole = whole_namespace_for_crun(cgroup_mode_);
  if (!whole) return whole.refusal();
  Call call = crun_in(*std::move(whole));
  if (call.process.mount_namespace < 0 || nsenter_path_.empty()) return call;
  // Only crun enters it. If each conmon kept such a copy, the mounts would grow with the square of the containers.
  const int space = std::exchange(call.process.mount_namespace, -1);
  call.process.argv.insert(call.process.argv.begin(), {nsenter_path_, "--mount=" + path_of_descriptor(space)});
  return call;
}

Result<void> Crun::start(const std::string& id, const std::string& bundle, const ProcessName& init) const {
  const auto runtime = program_of(init.pid);
  if (!init.alive() || !release_first_process(folder(id), init)) {  // then crun says why
    Result<Call> call = crun({"start", id});
    if (!call) return call.refusal();
    ProcessSpec& command = call->process;
    command.output_path = bundle + "/crun.log";
    const auto code = run(command);
    if (!code) return code.refusal();
    if (*code != 0) return Refusal{Errc::fault, docker_error(without_line_end(read_text(command.output_path)), {})};
  }
  wait_while([&] { return program_of(init.pid) == runtime && init.alive(); });
  return {};
}

// It does not open the FIFO, because the waiting process would get end-of-file when it is closed again.
bool Crun::finish_interrupted_start(const std::string& id, const ProcessName& init) const {
  const std::string fifo = folder(id) + "/exec.fifo";
  if (has_executed(init.pid) && init.alive()) ::unlink(fifo.c_str());
  return ::access(fifo.c_str(), F_OK) != 0 && ::access(folder(id).c_str(), F_OK) == 0;
}

Result<void> Crun::update(const std::string& id, const std::string& resources_file) const {
  Result<Call> call = crun({"update", "--resources", resources_file, id});
  if (!call) return call.refusal();
  ProcessSpec& command = call->process;
  command.output_path = resources_file + ".log";
  const auto code = run(command);
  if (!code) return code.refusal();
  if (*code == 0) return {};
  return Refusal{Errc::fault, without_line_end(read_text(command.output_path))};
}

void Crun::remove(const std::string& id) const {
  if (!path_exists(root_ + "/" + id)) return;
  const Result<Call> call = crun({"delete", "--force", id});
  if (call) (void)run(call->process);  // whatever is left afterwards is swept up by cgroup and directory
  discard_path(root_ + "/" + id);
}

Result<pid_t> Crun::exec(const ExecCommand& exec) const {
  std::vector<std::string> arguments{"exec", "--process", exec.process_file, "--pid-file", exec.pid_file};
  if (!exec.console_socket.empty()) arguments.insert(arguments.end(), {"--console-socket", exec.console_socket});
  arguments.push_back(exec.id);
  Result<Call> call = crun(arguments);
  if (!call) return call.refusal();
  ProcessSpec& command = call->process;
  command.in_fd = exec.in_fd, command.out_fd = exec.out_fd, command.err_fd = exec.err_fd;
  command.oom_score_adj = std::to_string(exec.oom_score_adj);
  command.outlives = exec.outlives;
  // crun sets the size of the terminal while its child, which does not wait for that, starts the program.
  command.is_real_time = !exec.console_socket.empty();
  return spawn(command);
}

std::vector<std::string> Crun::ids() const {
  std::vector<std::string> out;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator{root_, ignored}) out.push_back(entry.path().filename().string());
  return out;
}

std::string docker_error(const std::string& crun_message, const std::string& program) {
  std::string why = crun_message;
  if (executable_is_missing(crun_message) && !program.empty()) {
    const bool path = program.find('/') != std::string::npos;
    why = "exec: \"" + program +
          "\": " + (path ? "stat " + program + ": no such file or directory" : "executable file not found in $PATH");
  } else if (cannot_be_executed(crun_message) && !program.empty()) {
    why = "exec: \"" + program + "\": permission denied";
  } else if (crun_message.find("/attr/") != std::string::npos &&
             crun_message.ends_with("exec`: No such file or directory")) {
    why = "unable to apply apparmor profile: it is not loaded on this node";
  }
  return "failed to create shim task: OCI runtime create failed: crun create failed: unable to start container "
         "process: " +
         why + ": unknown";
}

// The copy in the bundle survives a reboot; the one in crun's folder is written on a full disk, too.
Result<int> Crun::exit_code(const std::string& id, const std::string& bundle) const {
  for (const std::string& path : {bundle + "/" + id, folder(id) + "/exit"}) {
    const std::optional<std::string> text = read_file(path);
    if (!text && is_shortage(errno))
      return Refusal{Errc::exhausted, std::string{"cannot read the exit code: "} + std::strerror(errno)};
    if (int code = 0; text && std::istringstream{*text} >> code) return code;
  }
  return Refusal{Errc::not_found, "the container's monitor was lost"};
}

}  // namespace skein
