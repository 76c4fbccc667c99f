// ExitOnDamagedPage: while it exists, a memory fault ends the program with advice and the status 1.
//
// LMDB can crash when it writes with a damaged page that no reader visits, such as one of its list of free pages. The
// transaction is then not committed. For the repair of a stopped log, not for the daemon. One at a time.
#pragma once
#include <array>
#include <csignal>

namespace skein {

class ExitOnDamagedPage {
 public:
  ExitOnDamagedPage();
  ~ExitOnDamagedPage();
  ExitOnDamagedPage(const ExitOnDamagedPage&) = delete;
  ExitOnDamagedPage& operator=(const ExitOnDamagedPage&) = delete;

 private:
  static constexpr std::array kSignals{SIGSEGV, SIGBUS};
  std::array<void (*)(int), kSignals.size()> before_{};
};

}  // namespace skein
