#include "tools/skein/commands/prune_command.h"

#include <CLI/CLI.hpp>
#include <array>
#include <istream>
#include <memory>
#include <ostream>

#include "events/base/text_encoding.h"
#include "tools/skein/format/filters_json.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

struct Prunable {
  std::string_view path;
  const char* deleted;  // where the answer names what has gone
  const char* heading;
  const char* with_all;  // the filter that --all means; empty: there is none
};
// In the order of docker system prune.
constexpr std::array<Prunable, 4> kPrunable{{{"containers", "ContainersDeleted", "Containers", ""},
                                             {"networks", "NetworksDeleted", "Networks", ""},
                                             {"volumes", "VolumesDeleted", "Volumes", "all=true"},
                                             {"images", "ImagesDeleted", "Images", "dangling=false"}}};

struct PruneFlags {
  std::vector<std::string> filters;
  bool all = false, volumes = false, force = false;
};

// "deleted: sha256:..." of an image, else the name alone.
std::string pruned_name(const Json& gone) {
  if (!gone.is_object() || gone.empty()) return go_text(gone);
  return lower(gone.items().begin().key()) + ": " + go_text(gone.front());
}

void tell_kept_images(Session& session, const Json& kept) {
  if (kept.empty()) return;
  session.console.out << "Kept Images:\n";
  for (const Json& image : kept)
    session.console.out << "kept: " << image.value("Id", std::string{}) << ": " << image.value("Reason", std::string{})
                        << '\n';
  session.console.out << '\n';
}

// Says what has gone; how many bytes came free.
Result<std::int64_t> prune(Session& session, const Prunable& what, const PruneFlags& flags) {
  auto typed = flags.filters;
  if (flags.all && what.with_all[0] != '\0') typed.emplace_back(what.with_all);
  const auto filters = filters_json(typed);
  if (!filters) return filters.refusal();
  const auto answer =
      session.engine().post("/" + std::string{what.path} + "/prune?filters=" + percent_encode(*filters));
  if (!answer) return answer.refusal();
  tell_kept_images(session, answer->value("ImagesKept", Json::array()));
  const Json gone = answer->value(what.deleted, Json::array());
  if (gone.empty()) return answer->value("SpaceReclaimed", std::int64_t{0});
  session.console.out << "Deleted " << what.heading << ":\n";
  for (const Json& each : gone) session.console.out << pruned_name(each) << '\n';
  session.console.out << '\n';
  return answer->value("SpaceReclaimed", std::int64_t{0});
}

// What goes, as docker warns of it.
std::string warning_for(std::string_view path, const PruneFlags& flags) {
  if (path == "containers") return "all stopped containers";
  if (path == "networks") return "all networks not used by at least one container or service";
  if (path == "volumes")
    return flags.all ? "all volumes not used by at least one container"
                     : "anonymous volumes not used by at least one container";
  if (path == "images") return flags.all ? "all images without a container" : "all images without a name";
  return std::string{"all stopped containers, unused networks"} + (flags.volumes ? ", unused anonymous volumes" : "") +
         (flags.all ? " and unused images" : " and images without a name");
}

// As with docker, the answer may come from a pipe.
bool is_meant(Session& session, std::string_view path, const PruneFlags& flags) {
  if (flags.force) return true;
  session.console.out << "WARNING! This will remove " << warning_for(path, flags)
                      << ".\nAre you sure you want to continue? [y/N] " << std::flush;
  std::string answer;
  std::getline(session.console.in, answer);
  return lower(answer) == "y" || lower(answer) == "yes";
}

int prune_all(Session& session, std::string_view path, const PruneFlags& flags) {
  if (!is_meant(session, path, flags)) {
    if (session.console.terminal) return kDone;
    session.console.out << '\n';
    return session.misuse("nothing was removed; add --force to confirm");
  }
  const bool everything = path == "system";
  std::int64_t freed = 0;
  for (const Prunable& each : kPrunable) {
    if (!everything && each.path != path) continue;
    if (everything && each.path == "volumes" && !flags.volumes) continue;
    PruneFlags own = flags;
    if (everything && each.path == "volumes") own.all = false;  // --all of system prune is for images only
    const auto bytes = prune(session, each, own);
    if (!bytes) return session.fail(bytes.refusal());
    freed += *bytes;
  }
  if (path != "networks") session.console.out << "Total reclaimed space: " << decimal_size(freed) << '\n';
  return kDone;
}

}  // namespace

void add_prune_command(CLI::App& parent, Session& session, std::string_view path) {
  CLI::App* command = parent.add_subcommand("prune", "Remove unused objects");
  const auto flags = std::make_shared<PruneFlags>();
  if (path != "containers" && path != "networks")
    command->add_flag("-a,--all", flags->all, "Remove all unused objects, not only those without a name");
  if (path == "system") command->add_flag("--volumes", flags->volumes, "Also remove anonymous volumes");
  command->add_flag("-f,--force", flags->force, "Do not ask for confirmation");
  command->add_option("--filter", flags->filters, "Provide filter values (e.g. \"label=<label>\")")
      ->allow_extra_args(false);
  command->callback([=, &session] { session.action = [=, &session] { return prune_all(session, path, *flags); }; });
}

}  // namespace skein::cli
