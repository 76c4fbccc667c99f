// Linked into every program of the arm64 kind, so that it can start itself again. The kernel refuses a program for
// another processor unless a handler is registered with binfmt_misc, which would change the whole machine.
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <string_view>

// Runs between fork and exec, so it does not allocate.
extern "C" int execve(const char* path, char* const* argv, char* const* envp) noexcept {
  constexpr const char* kSelf = "/proc/self/exe";
  std::array<char, PATH_MAX> program{};
  if (::readlink(kSelf, program.data(), program.size() - 1) < 0) return -1;  // qemu answers with its guest
  if (const std::string_view wanted{path}; wanted != kSelf && wanted != program.data())
    return static_cast<int>(::syscall(SYS_execve, path, argv, envp));
  std::array<const char*, 64> words{SKEIN_QEMU, "-cpu", SKEIN_QEMU_CPU, "-0", argv[0], program.data()};
  for (std::size_t count = 6; *++argv != nullptr; ++count) {
    if (count + 1 == words.size()) {
      errno = E2BIG;
      return -1;
    }
    words[count] = *argv;
  }
  return static_cast<int>(::syscall(SYS_execve, words[0], words.data(), envp));
}

// The C library's own does not call the function above.
extern "C" int execv(const char* path, char* const* argv) noexcept { return execve(path, argv, environ); }
