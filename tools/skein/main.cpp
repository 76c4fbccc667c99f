// skein: the command line of a Skein cluster. See docs/dev/design/skein-cli.md.
#include <cstdlib>
#include <string_view>

#include "runtime/proof/log_check.h"
#include "tools/skein/cli.h"

namespace {

// The package skein-docker calls it docker where docker's own client is missing. It then finds the daemon as that does.
void follow_docker_host(std::string_view program) {
  const char* host = std::getenv("DOCKER_HOST");
  const bool as_docker = program.substr(program.rfind('/') + 1) == "docker";
  if (as_docker && host != nullptr) ::setenv("SKEIN_HOST", host, 0);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view{argv[1]} == skein::kCheckLogWord)  // started by `log verify --data-root`
    return skein::run_log_check({argv + 2, argv + argc});
  follow_docker_host(argv[0]);
  return skein::cli::run({argv + 1, argv + argc}, skein::cli::process_terminal());
}
