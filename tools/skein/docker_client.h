// Docker's own client: under the name `docker`, skein passes it the command lines that it cannot carry out.
#pragma once
#include <string>
#include <vector>

#include "tools/skein/format/terminal.h"

namespace CLI {
class App;
}  // namespace CLI

namespace skein::cli {

// Whether the line that `app` has parsed, with or without an error, has a command or flag that skein lacks.
bool needs_docker_client(const CLI::App& app);
// Why skein must not carry out a line that means something else to Docker's client; empty if it does not.
std::string other_meaning(const CLI::App& app);
// Replaces this process by the first other program `docker` of PATH. Returns if none can be started.
void become_docker_client(const std::vector<std::string>& arguments, const Terminal& console);
// Names the packages that have what `arguments` need.
Printable docker_client_advice(const std::vector<std::string>& arguments);

}  // namespace skein::cli
