// cp: copies files between a container and this machine.
#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <ostream>

#include "tools/skein/client/container_copy.h"
#include "tools/skein/client/task_containers.h"
#include "tools/skein/flags/typed_words.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

struct CopyFlags {
  std::string source, target;
  CopyOptions options;
  bool quiet = false;
};

// Parses "web:/etc/hosts". A local path that contains a colon must begin with "/" or ".".
std::optional<ContainerPath> in_container(const std::string& typed) {
  const std::size_t colon = typed.find(':');
  if (colon == std::string::npos || typed.starts_with('/') || typed.starts_with('.')) return std::nullopt;
  const std::string path = typed.substr(colon + 1);
  return ContainerPath{typed.substr(0, colon), path.starts_with('/') ? path : "/" + path};
}

int copy(Session& session, const CopyFlags& flags, const CLI::App& command) {
  auto from = in_container(flags.source), to = in_container(flags.target);
  if (from.has_value() == to.has_value())
    return session.misuse(
        with_usage(command, "either source or target must be in a container, for example web:/etc/hosts"));
  std::string& container = (from ? from : to)->container;
  const Result<Json> found = inspect_container(session, container);
  if (!found) return session.fail(found.refusal());
  if (found->value("Name", std::string{}) != "/" + container) container = found->value("Id", container);
  const auto bytes =
      from ? copy_out(session, *from, flags.target, flags.options) : copy_in(session, flags.source, *to, flags.options);
  if (!bytes) return session.complain(bytes.refusal().text);
  if (!flags.quiet && session.console.terminal && *bytes > 0)
    session.console.err << "Successfully copied " << decimal_size(*bytes, 3) << " to " << flags.target << '\n';
  return kDone;
}

}  // namespace

void add_copy_command(CLI::App& parent, Session& session) {
  CLI::App* command = parent.add_subcommand("cp", "Copy files between a container and this machine");
  const auto flags = std::make_shared<CopyFlags>();
  command->add_flag("-a,--archive", flags->options.keep_owners, "Keep the owners of the files");
  command->add_flag("-L,--follow-link", flags->options.follow_links, "Follow symbolic links in SOURCE");
  command->add_flag("-q,--quiet", flags->quiet, "Suppress the output");
  command->add_option("source", flags->source, "CONTAINER:PATH, a path of this machine, or - for a tar archive")
      ->required()
      ->check(check_not_empty);
  command->add_option("target", flags->target, "CONTAINER:PATH, a path of this machine, or - for a tar archive")
      ->required()
      ->check(check_not_empty);
  command->callback([=, &session] { session.action = [=, &session] { return copy(session, *flags, *command); }; });
}

}  // namespace skein::cli
