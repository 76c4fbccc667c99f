#include "runtime/system/process.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

#include "events/base/files.h"
#include "runtime/system/host_paths.h"
#include "runtime/system/process_setup.h"

// ThreadSanitizer treats clone() as fork() and crashes if the child shares the memory. It does not intercept __clone.
#ifdef __SANITIZE_THREAD__
extern "C" decltype(clone) __clone;
#define clone __clone
// The child has descriptors of its own, but the sanitizer would take its dup2 for a change of the parent's.
extern "C" decltype(dup2) __dup2;
#define dup2 __dup2
#endif

namespace skein {
namespace {

constexpr std::size_t kStackBytes = 128 * 1024;  // the two processes of a double fork get half each
constexpr int kLikeVfork = CLONE_VM | CLONE_VFORK | SIGCHLD;
constexpr const char* kPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Everything the child needs, made ready before it exists: between clone and exec it may only make system calls.
struct ChildPlan {
  pid_t parent;
  char* const* argv;
  char* const* envp;
  int mount_namespace;
  int sync_fd;
  int in_fd;
  int out_fd;
  int err_fd;
  std::string_view oom_score_adj;
  bool outlives;
  bool is_real_time;
  int network_namespace;
  const char* folder;
  const std::vector<UniqueFd>* passed;  // copies with numbers above those that they get
  const ProcessSetup* setup;            // may be empty
  int failed_errno;                     // written by the child; its memory is ours until exec
  char* detached_stack = nullptr;
  pid_t detached = -1;  // written by the intermediate process
};

void default_signals() {
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  for (int n = 1; n < NSIG; ++n) ::sigaction(n, &action, nullptr);  // SIGKILL and SIGSTOP refuse; that is fine
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

[[gnu::no_sanitize_thread]] int child_main(void* argument) {
  auto* plan = static_cast<ChildPlan*>(argument);
  if (!plan->outlives) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != plan->parent) return 127;  // it died before that took hold
  default_signals();
  ::setsid();
  const sched_param lowest{.sched_priority = 1};
  if (plan->is_real_time) ::sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &lowest);
  if (!plan->oom_score_adj.empty()) {  // the parent keeps its own: the kernel makes an exception for vfork
    const long score = ::syscall(SYS_openat, AT_FDCWD, "/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    ::syscall(SYS_write, score, plan->oom_score_adj.data(), plan->oom_score_adj.size());
    ::syscall(SYS_close, score);
  }
  bool ok = plan->mount_namespace < 0 || ::setns(plan->mount_namespace, CLONE_NEWNS) == 0;
  ok = ok && (plan->network_namespace < 0 || ::setns(plan->network_namespace, CLONE_NEWNET) == 0);
  ok = ok && (!*plan->setup || (*plan->setup)());
  ok = ok && (*plan->folder == 0 || ::chdir(plan->folder) == 0);
  ok = ok && ::dup2(plan->in_fd, 0) == 0 && ::dup2(plan->out_fd, 1) == 1 && ::dup2(plan->err_fd, 2) == 2;
  if (plan->sync_fd >= 0) ok = ok && (plan->sync_fd == 3 || ::dup2(plan->sync_fd, 3) == 3);
  ok = ok && ::syscall(SYS_close_range, 3U, ~0U, CLOSE_RANGE_CLOEXEC) == 0;
  if (plan->sync_fd >= 0) ok = ok && ::fcntl(3, F_SETFD, 0) == 0;
  int number = 3;
  for (const UniqueFd& fd : *plan->passed) ok = ok && ::dup2(fd.get(), number++) >= 0;
  if (ok) ::execve(plan->argv[0], plan->argv, plan->envp);
  plan->failed_errno = errno;
  return 127;  // in _exit(), ThreadSanitizer would finish its work for the whole daemon
}

// The intermediate process of a double fork.
[[gnu::no_sanitize_thread]] int intermediate_main(void* argument) {
  auto* plan = static_cast<ChildPlan*>(argument);
  plan->parent = ::getpid();
  plan->outlives = true;
  plan->detached = ::clone(child_main, plan->detached_stack, kLikeVfork, plan);
  if (plan->detached < 0) plan->failed_errno = errno;
  return 0;
}

std::vector<char*> c_strings(const std::vector<std::string>& strings) {
  std::vector<char*> out;
  out.reserve(strings.size() + 1);
  for (const auto& s : strings) out.push_back(const_cast<char*>(s.c_str()));
  out.push_back(nullptr);
  return out;
}

Refusal fault_of(const std::string& program, int error) {
  return {Errc::fault, "cannot start " + program + ": " + ::strerror(error)};
}

// No signal may run one of our handlers inside the child, which shares our memory.
pid_t clone_child(ChildPlan& plan, bool is_detached) {
  void* stack = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
  if (stack == MAP_FAILED) return -1;
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  char* const top = static_cast<char*>(stack) + kStackBytes;
  plan.detached_stack = top - kStackBytes / 2;
  const pid_t pid = is_detached ? ::clone(intermediate_main, top, kLikeVfork | CLONE_FILES, &plan)
                                : ::clone(child_main, top, kLikeVfork, &plan);
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::munmap(stack, kStackBytes);
  errno = error;
  return pid;
}

Result<pid_t> start_process(const ProcessSpec& command, bool is_detached, const ProcessSetup& setup = {}) {
  const auto& program = command.argv.at(0);
  UniqueFd null{::open("/dev/null", O_RDWR | O_CLOEXEC)};
  UniqueFd output;
  if (!command.output_path.empty()) {
    output.reset(::open(command.output_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    if (!output) return fault_of(program, errno);
  }
  std::vector<std::string> env = command.extra_env;
  env.emplace_back(kPath);
  const auto argv = c_strings(command.argv);
  const auto envp = c_strings(env);
  const int written = output ? output.get() : null.get();
  const auto given = [](int fd, int otherwise) { return fd >= 0 ? fd : otherwise; };
  std::vector<UniqueFd> passed;
  for (const int fd : command.passed_fds)
    if (!passed.emplace_back(::fcntl(fd, F_DUPFD_CLOEXEC, 3 + static_cast<int>(command.passed_fds.size()))))
      return fault_of(program, errno);
  ChildPlan plan{.parent = ::getpid(),
                 .argv = argv.data(),
                 .envp = envp.data(),
                 .mount_namespace = command.mount_namespace,
                 .sync_fd = command.sync_fd,
                 .in_fd = given(command.in_fd, null.get()),
                 .out_fd = given(command.out_fd, written),
                 .err_fd = given(command.err_fd, written),
                 .oom_score_adj = command.oom_score_adj,
                 .outlives = command.outlives,
                 .is_real_time = command.is_real_time,
                 .network_namespace = command.network_namespace,
                 .folder = command.folder.c_str(),
                 .passed = &passed,
                 .setup = &setup,
                 .failed_errno = 0};
  const pid_t pid = clone_child(plan, is_detached);
  if (pid < 0) return fault_of(program, errno);
  if (is_detached || plan.failed_errno != 0) wait_for(pid);
  if (plan.failed_errno != 0) return fault_of(program, plan.failed_errno);
  if (is_detached && plan.detached < 0) return fault_of(program, EINTR);  // the intermediate process was killed
  return is_detached ? plan.detached : pid;
}

}  // namespace

Result<pid_t> spawn(const ProcessSpec& command) { return start_process(command, false); }
Result<pid_t> spawn_detached(const ProcessSpec& command) { return start_process(command, true); }
Result<pid_t> spawn_detached(const ProcessSpec& command, const ProcessSetup& setup) {
  return start_process(command, true, setup);
}

void end_real_time(pid_t pid) {
  const sched_param normal{.sched_priority = 0};
  ::sched_setscheduler(pid, SCHED_OTHER | SCHED_RESET_ON_FORK, &normal);
}

int wait_for(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return 255;
  }
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

Result<int> run(const ProcessSpec& command) {
  auto pid = spawn(command);
  if (!pid) return pid.refusal();
  return wait_for(*pid);
}

bool thread_has_children() {
  siginfo_t info = {};
  return ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WNOTHREAD) == 0 || errno != ECHILD;
}

ProcessStat stat_of_process(pid_t pid) {
  const std::string path = "/proc/" + std::to_string(pid) + "/stat";
  const std::optional<std::string> text = read_file(path);
  if (!text) return {.is_unknown = is_shortage(errno)};
  const std::string& line = *text;
  const auto name_end = line.rfind(')');  // the name may hold anything, also spaces and brackets
  if (name_end == std::string::npos) return {};
  std::istringstream fields{line.substr(name_end + 1)};
  ProcessStat stat;
  std::string field;
  for (int n = 3; n <= 22 && fields >> field; ++n) {  // as proc(5) counts them
    if (n == 3) stat.state = field.front();
    if (n == 9) stat.flags = static_cast<unsigned>(std::strtoul(field.c_str(), nullptr, 10));
    if (n == 20) stat.threads = std::strtoull(field.c_str(), nullptr, 10);
    if (n == 22) stat.start_time = std::strtoull(field.c_str(), nullptr, 10);
  }
  return stat;
}

static std::uint64_t start_time_if_alive(const ProcessStat& stat) {
  const bool has_main_thread = stat.state != 'Z' && stat.state != 'X';  // after its pthread_exit(), the others go on
  return has_main_thread || stat.threads > 1 ? stat.start_time : 0;
}

std::uint64_t start_time_of(pid_t pid) { return start_time_if_alive(stat_of_process(pid)); }

bool ProcessName::alive() const {
  if (pid <= 0 || start_time == 0) return false;
  const ProcessStat stat = stat_of_process(pid);
  return stat.is_unknown ? ::kill(pid, 0) == 0 : start_time_if_alive(stat) == start_time;
}

ProcessName name_process(pid_t pid) { return {pid, pid > 0 ? start_time_of(pid) : 0}; }

UniqueFd open_child(pid_t pid) { return UniqueFd{static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))}; }

UniqueFd open_process(const ProcessName& name) {
  if (name.pid <= 0 || name.start_time == 0) return {};
  UniqueFd fd = open_child(name.pid);
  // Checked after opening: from here on the descriptor means that process.
  if (!fd || start_time_of(name.pid) != name.start_time) return {};
  return fd;
}

bool signal_opened(const UniqueFd& process, int signal_number) {
  return process && ::syscall(SYS_pidfd_send_signal, process.get(), signal_number, nullptr, 0) == 0;
}

bool signal_process(const ProcessName& name, int signal_number) {
  return signal_opened(open_process(name), signal_number);
}

std::vector<ProcessName> processes_naming(const std::string& word) {
  std::vector<ProcessName> out;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc", ignored}) {
    const int pid = std::atoi(entry.path().filename().c_str());
    std::ifstream file{pid > 0 ? entry.path() / "cmdline" : std::filesystem::path{"/dev/null"}};
    for (std::string argument; std::getline(file, argument, '\0');) {
      if (argument != word) continue;
      if (const auto name = name_process(pid); name.start_time != 0) out.push_back(name);
      break;
    }
  }
  return out;
}

std::string find_program(const std::string& name) {
  if (std::string own = bundled_programs_folder() + "/" + name; ::access(own.c_str(), X_OK) == 0) return own;
  const char* path = ::getenv("PATH");
  std::istringstream dirs{path != nullptr ? path : kPath + 5};
  for (std::string dir; std::getline(dirs, dir, ':');) {
    const auto candidate = dir + "/" + name;
    if (!dir.empty() && ::access(candidate.c_str(), X_OK) == 0) return candidate;
  }
  return {};
}

}  // namespace skein
