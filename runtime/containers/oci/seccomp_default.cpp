#include "runtime/containers/oci/seccomp_default.h"

#include <cerrno>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

namespace skein {
namespace {

using nlohmann::json;

// Allowed for all capabilities and machines.
constexpr const char* kAllowed =
    "accept accept4 access adjtimex alarm bind brk cachestat capget capset chdir chmod chown chown32 "
    "clock_adjtime clock_adjtime64 clock_getres clock_getres_time64 clock_gettime clock_gettime64 clock_nanosleep "
    "clock_nanosleep_time64 close close_range connect copy_file_range creat dup dup2 dup3 epoll_create "
    "epoll_create1 epoll_ctl epoll_ctl_old epoll_pwait epoll_pwait2 epoll_wait epoll_wait_old eventfd eventfd2 "
    "execve execveat exit exit_group faccessat faccessat2 fadvise64 fadvise64_64 fallocate fanotify_mark fchdir "
    "fchmod fchmodat fchmodat2 fchown fchown32 fchownat fcntl fcntl64 fdatasync fgetxattr flistxattr flock fork "
    "fremovexattr fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync ftruncate ftruncate64 futex "
    "futex_requeue futex_time64 futex_wait futex_waitv futex_wake futimesat get_robust_list get_thread_area "
    "getcpu getcwd getdents getdents64 getegid getegid32 geteuid geteuid32 getgid getgid32 getgroups getgroups32 "
    "getitimer getpeername getpgid getpgrp getpid getppid getpriority getrandom getresgid getresgid32 getresuid "
    "getresuid32 getrlimit getrusage getsid getsockname getsockopt gettid gettimeofday getuid getuid32 getxattr "
    "getxattrat inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel io_destroy io_getevents "
    "io_pgetevents io_pgetevents_time64 io_setup io_submit ioctl ioprio_get ioprio_set ipc kill landlock_add_rule "
    "landlock_create_ruleset landlock_restrict_self lchown lchown32 lgetxattr link linkat listen listmount "
    "listxattr listxattrat llistxattr _llseek lremovexattr lseek lsetxattr lstat lstat64 madvise map_shadow_stack "
    "membarrier memfd_create memfd_secret mincore mkdir mkdirat mknod mknodat mlock mlock2 mlockall mmap mmap2 "
    "mprotect mq_getsetattr mq_notify mq_open mq_timedreceive mq_timedreceive_time64 mq_timedsend "
    "mq_timedsend_time64 mq_unlink mremap mseal msgctl msgget msgrcv msgsnd msync munlock munlockall munmap "
    "name_to_handle_at nanosleep newfstatat _newselect open openat openat2 pause pidfd_open pidfd_send_signal "
    "pipe pipe2 pkey_alloc pkey_free pkey_mprotect poll ppoll ppoll_time64 prctl pread64 preadv preadv2 prlimit64 "
    "process_mrelease process_vm_readv process_vm_writev pselect6 pselect6_time64 ptrace pwrite64 pwritev "
    "pwritev2 read readahead readlink readlinkat readv recv recvfrom recvmmsg recvmmsg_time64 recvmsg "
    "remap_file_pages removexattr removexattrat rename renameat renameat2 restart_syscall riscv_hwprobe rmdir "
    "rseq rt_sigaction rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait "
    "rt_sigtimedwait_time64 rt_tgsigqueueinfo sched_get_priority_max sched_get_priority_min sched_getaffinity "
    "sched_getattr sched_getparam sched_getscheduler sched_rr_get_interval sched_rr_get_interval_time64 "
    "sched_setaffinity sched_setattr sched_setparam sched_setscheduler sched_yield seccomp select semctl semget "
    "semop semtimedop semtimedop_time64 send sendfile sendfile64 sendmmsg sendmsg sendto set_robust_list "
    "set_thread_area set_tid_address setfsgid setfsgid32 setfsuid setfsuid32 setgid setgid32 setgroups "
    "setgroups32 setitimer setpgid setpriority setregid setregid32 setresgid setresgid32 setresuid setresuid32 "
    "setreuid setreuid32 setrlimit setsid setsockopt setuid setuid32 setxattr setxattrat shmat shmctl shmdt "
    "shmget shutdown sigaltstack signalfd signalfd4 sigprocmask sigreturn socketcall socketpair splice stat "
    "stat64 statfs statfs64 statmount statx symlink symlinkat sync sync_file_range syncfs sysinfo tee tgkill time "
    "timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 timer_settime timer_settime64 "
    "timerfd_create timerfd_gettime timerfd_gettime64 timerfd_settime timerfd_settime64 times tkill truncate "
    "truncate64 ugetrlimit umask uname unlink unlinkat uretprobe utime utimensat utimensat_time64 utimes vfork "
    "vmsplice wait4 waitid waitpid write writev";

struct CapabilityCalls {
  const char* capability;
  const char* calls;
};
constexpr CapabilityCalls kWithCapability[] = {
    {"CAP_SYS_ADMIN",
     "bpf clone clone3 fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie lsm_get_self_attr lsm_list_modules "
     "lsm_set_self_attr mount mount_setattr move_mount open_tree perf_event_open quotactl quotactl_fd setdomainname "
     "sethostname setns syslog umount umount2 unshare"},
    {"CAP_BPF", "bpf"},
    {"CAP_DAC_READ_SEARCH", "open_by_handle_at"},
    {"CAP_PERFMON", "perf_event_open"},
    {"CAP_SYSLOG", "syslog"},
    {"CAP_SYS_BOOT", "reboot"},
    {"CAP_SYS_CHROOT", "chroot"},
    {"CAP_SYS_MODULE", "delete_module finit_module init_module"},
    {"CAP_SYS_NICE", "get_mempolicy mbind set_mempolicy set_mempolicy_home_node"},
    {"CAP_SYS_PACCT", "acct"},
    {"CAP_SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"CAP_SYS_RAWIO", "ioperm iopl"},
    {"CAP_SYS_TIME", "clock_settime clock_settime64 settimeofday stime"},
    {"CAP_SYS_TTY_CONFIG", "vhangup"},
};

struct Machine {
  const char* architectures;
  const char* calls;
};
constexpr Machine kOnMachine[] = {
    {"amd64 x32", "arch_prctl"},
    {"amd64 x32 x86", "modify_ldt"},
    {"arm arm64", "arm_fadvise64_64 arm_sync_file_range breakpoint cacheflush set_tls sync_file_range2"},
    {"ppc64le", "swapcontext sync_file_range2"},
    {"riscv64", "riscv_flush_icache"},
    {"s390 s390x", "s390_pci_mmio_read s390_pci_mmio_write s390_runtime_instr"},
};

struct Argument {
  const char* call;
  const char* comparison;
  std::uint64_t value;
};
constexpr std::uint64_t kAlgFamily = 38,
                        kVsockFamily = 40;  // excluded: the kernel's crypto API and the hypervisor
constexpr std::uint64_t kShortInodes = 0x8, kUname26 = 0x20000, kAskOnly = 0xFFFFFFFF;
constexpr Argument kWithArgument[] = {
    {"socket", "SCMP_CMP_LT", kAlgFamily},
    {"socket", "SCMP_CMP_EQ", kAlgFamily + 1},
    {"socket", "SCMP_CMP_GT", kVsockFamily},
    {"personality", "SCMP_CMP_EQ", 0},
    {"personality", "SCMP_CMP_EQ", kShortInodes},
    {"personality", "SCMP_CMP_EQ", kUname26},
    {"personality", "SCMP_CMP_EQ", kUname26 | kShortInodes},
    {"personality", "SCMP_CMP_EQ", kAskOnly},
};
constexpr std::uint64_t kNewNamespaces = 0x7E020000;  // every CLONE_NEW flag

constexpr std::pair<const char*, const char*> kArchitectures[] = {
    {"SCMP_ARCH_X86_64", "SCMP_ARCH_X86 SCMP_ARCH_X32"},
    {"SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"},
    {"SCMP_ARCH_S390X", "SCMP_ARCH_S390"},
    {"SCMP_ARCH_RISCV64", ""},
};

json words(const char* text) {
  json out = json::array();
  std::istringstream in{text};
  for (std::string word; in >> word;) out.push_back(word);
  return out;
}

json allow(const char* calls) { return {{"names", words(calls)}, {"action", "SCMP_ACT_ALLOW"}}; }

json compare(int index, std::uint64_t value, std::uint64_t second, const char* comparison) {
  return json::array({{{"index", index}, {"value", value}, {"valueTwo", second}, {"op", comparison}}});
}

// clone(2) may create processes and threads, but no namespaces. clone3(2), whose flags no filter can read, is refused.
void add_clone(json& rules) {
  json clone = allow("clone");
  clone["args"] = compare(0, kNewNamespaces, 0, "SCMP_CMP_MASKED_EQ");
  clone["excludes"] = {{"caps", {"CAP_SYS_ADMIN"}}, {"arches", {"s390", "s390x"}}};
  rules.push_back(clone);
  clone["args"] = compare(1, kNewNamespaces, 0, "SCMP_CMP_MASKED_EQ");  // on s390 the flags are the second argument
  clone["includes"] = {{"arches", {"s390", "s390x"}}};
  clone["excludes"] = {{"caps", {"CAP_SYS_ADMIN"}}};
  rules.push_back(clone);
  rules.push_back({{"names", {"clone3"}},
                   {"action", "SCMP_ACT_ERRNO"},
                   {"errnoRet", ENOSYS},
                   {"excludes", {{"caps", {"CAP_SYS_ADMIN"}}}}});
}

json rules() {
  json out = json::array({allow(kAllowed)});
  for (const Argument& each : kWithArgument) {
    out.push_back(allow(each.call));
    out.back()["args"] = compare(0, each.value, 0, each.comparison);
  }
  for (const Machine& each : kOnMachine) {
    out.push_back(allow(each.calls));
    out.back()["includes"] = {{"arches", words(each.architectures)}};
  }
  for (const CapabilityCalls& each : kWithCapability) {
    out.push_back(allow(each.calls));
    out.back()["includes"] = {{"caps", {each.capability}}};
  }
  add_clone(out);
  return out;
}

}  // namespace

const json& default_seccomp_profile() {
  static const json profile = [] {
    json out = {{"defaultAction", "SCMP_ACT_ERRNO"}, {"defaultErrnoRet", EPERM}, {"syscalls", rules()}};
    for (const auto& [native, others] : kArchitectures)
      out["archMap"].push_back({{"architecture", native}, {"subArchitectures", words(others)}});
    return out;
  }();
  return profile;
}

}  // namespace skein
