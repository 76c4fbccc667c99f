#include "runtime/proof/exit_on_damaged_page.h"

#include <unistd.h>

#include <cstddef>
#include <string_view>

namespace skein {
namespace {

void report_damaged_page(int /*signal*/) {
  constexpr std::string_view kText =
      "Error: the repair has crashed, probably on a damaged page of the database. Copies of records cannot replace "
      "a page: remove this manager from the swarm and join it again, or restore a backup\n";
  static_cast<void>(!::write(STDERR_FILENO, kText.data(), kText.size()));
  ::_exit(1);
}

}  // namespace

ExitOnDamagedPage::ExitOnDamagedPage() {
  for (std::size_t n = 0; n < kSignals.size(); ++n) before_[n] = std::signal(kSignals[n], &report_damaged_page);
}

ExitOnDamagedPage::~ExitOnDamagedPage() {
  for (std::size_t n = 0; n < kSignals.size(); ++n) static_cast<void>(std::signal(kSignals[n], before_[n]));
}

}  // namespace skein
