// skein: the command line of a Skein cluster. See docs/dev/design/skein-cli.md.
#include <cstdlib>
#include <string_view>

#include "runtime/proof/log_check.h"
#include "tools/skein/cli.h"

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view{argv[1]} == skein::kCheckLogWord)  // started by `log verify --data-root`
    return skein::run_log_check({argv + 2, argv + argc});
  const std::string_view program = argv[0];
  if (program.substr(program.rfind('/') + 1) != "docker")
    return skein::cli::run({argv + 1, argv + argc}, skein::cli::process_terminal());
  // The package skein-docker gives it that name. It then finds the daemon as Docker's client does.
  if (const char* host = std::getenv("DOCKER_HOST")) ::setenv("SKEIN_HOST", host, 0);
  return skein::cli::run_as_docker({argv + 1, argv + argc}, skein::cli::process_terminal());
}
