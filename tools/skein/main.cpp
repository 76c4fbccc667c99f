// skein: the command line of a Skein cluster. See docs/dev/design/skein-cli.md.
#include <cstdlib>
#include <string_view>

#include "runtime/proof/log_check.h"
#include "tools/skein/cli.h"

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view{argv[1]} == skein::kCheckLogWord)  // started by `log verify --data-root`
    return skein::run_log_check({argv + 2, argv + argc});
  const std::string_view program = argv[0];
  // The package skein-docker links docker to this program. It then finds the daemon as Docker's client does.
  const bool is_docker = program.substr(program.rfind('/') + 1) == "docker";
  if (const char* host = std::getenv("DOCKER_HOST"); is_docker && host != nullptr) ::setenv("SKEIN_HOST", host, 0);
  using skein::cli::ProgramName;
  return skein::cli::run({argv + 1, argv + argc}, skein::cli::process_terminal(),
                         is_docker ? ProgramName::docker : ProgramName::skein);
}
