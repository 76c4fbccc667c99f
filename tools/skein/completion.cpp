#include "tools/skein/completion.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <ostream>
#include <string_view>

#include "events/views/aggregates.h"
#include "tools/skein/cli.h"

namespace skein::cli {
namespace {

struct Script {
  std::string_view shell;
  const char* text;
};
// Names come from the cluster, so no shell may expand them: they are compared and quoted, never evaluated.
constexpr std::array kScripts{Script{"bash", R"sh(_skein() {
  local line=${COMP_LINE:0:COMP_POINT} words offers offer
  local word=${line##*[[:space:]]}
  local begun=${word%"${word##*[:=]}"}  # bash completes what stands behind the last of these
  read -ra words <<< "${line%"$word"}"
  mapfile -t offers < <(skein __complete "${words[@]:1}" 2>/dev/null)
  COMPREPLY=()
  for offer in "${offers[@]}"; do
    [[ $offer == "$word"* ]] && COMPREPLY+=("$(printf %q "${offer#"$begun"}")")
  done
}
complete -o default -F _skein skein
)sh"},
                              Script{"zsh", R"sh(#compdef skein
_skein() {
  local -a offers
  offers=("${(@f)$(skein __complete "${(@)words[2,CURRENT-1]}" 2>/dev/null)}")
  compadd -a offers || _files
}
# As a file of $fpath it is the function itself, at its first call.
if [ "$funcstack[1]" = _skein ]; then _skein; else compdef _skein skein; fi
)sh"},
                              Script{"fish", R"sh(function __skein_offers
  set -l words (commandline -opc)
  skein __complete $words[2..-1] 2>/dev/null
end
complete -c skein -a '(__skein_offers)'
)sh"}};

// How the names of a kind are listed.
struct Named {
  std::string_view group;
  const char* form;
};
constexpr std::array kNamed{Named{"container", "{{.Names}}"}, Named{"image", "{{.Repository}}:{{.Tag}}"},
                            Named{"node", "{{.Hostname}}"},   Named{"stack", "{{.Name}}"},
                            Named{"volume", "{{.Name}}"},     Named{"machine", "{{.Name}}"}};

std::optional<Named> named_group(std::string_view group) {
  if (const auto* named = std::ranges::find(kNamed, group, &Named::group); named != kNamed.end()) return *named;
  const AggregateRow* row = aggregate_named(group);
  if (row == nullptr || !row->is_named()) return std::nullopt;
  return Named{row->name, "{{.Name}}"};
}

// Commands that take other names than those of their own group; the longest beginning counts.
struct Taken {
  std::string_view command;
  std::vector<std::string_view> groups;  // or the words themselves
};
const std::vector<Taken>& taken() {
  static const std::vector<Taken> kTaken{{"container create", {"image"}},
                                         {"container run", {"image"}},
                                         {"service create", {"image"}},
                                         {"network connect", {"network", "container"}},
                                         {"network disconnect", {"network", "container"}},
                                         {"swarm join-token", {"worker", "manager"}},
                                         {"completion", {"bash", "zsh", "fish"}},
                                         {"volume move", {"volume", "node"}},
                                         {"why task", {}},
                                         {"why", {"service", "node"}},
                                         {"inspect", {"container", "image", "service", "node", "network", "volume"}}};
  return kTaken;
}
// Short forms, and whose names they take.
constexpr std::string_view kOfContainers = " attach cp exec kill logs port restart rm start stats stop top wait ";
constexpr std::string_view kOfImages = " create history rmi run tag ";

struct Place {
  const CLI::App* command;
  std::string path;  // "service rm"
  std::string host;
};

// Where on the command line the words end. Flags and what belongs to them are passed over.
Place place_of(const CLI::App& app, const std::vector<std::string>& words) {
  Place place{&app, "", ""};
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].starts_with("--host=")) place.host = words[i].substr(words[i].find('=') + 1);
    if ((words[i] == "-H" || words[i] == "--host") && i + 1 < words.size()) place.host = words[++i];
    for (const CLI::App* each : place.command->get_subcommands([](const CLI::App*) { return true; }))
      if (each->check_name(words[i])) {
        place.command = each;
        place.path += (place.path.empty() ? "" : " ") + each->get_name();
        break;
      }
  }
  return place;
}

std::vector<std::string_view> names_taken(const std::string& path) {
  for (const Taken& each : taken())
    if (path.starts_with(each.command)) return each.groups;
  const std::string first = path.substr(0, path.find(' ')), word = " " + first + " ";
  if (kOfContainers.find(word) != std::string_view::npos) return {"container"};
  if (kOfImages.find(word) != std::string_view::npos) return {"image"};
  const auto named = named_group(first);
  return !named ? std::vector<std::string_view>{} : std::vector{named->group};
}

void offer(std::string_view group, const std::string& host, Terminal& console) {
  const auto named = named_group(group);
  if (!named) {
    console.out << group << '\n';
    return;
  }
  std::vector<std::string> words{std::string{group}, "ls", "--format", named->form};
  if (group == "container") words.emplace_back("--all");
  if (!host.empty()) words.insert(words.begin(), {"--host", host});
  run(words, console);
}

bool takes_names(const CLI::App& command) {
  return command.get_prefix_command() ||
         !command.get_options([](const CLI::Option* option) { return option->get_positional(); }).empty();
}

}  // namespace

int complete(const CLI::App& app, const std::vector<std::string>& words, Terminal& console) {
  const Place place = place_of(app, words);
  for (const CLI::App* each : place.command->get_subcommands([](const CLI::App*) { return true; }))
    console.out << each->get_name() << '\n';
  for (const CLI::Option* option : place.command->get_options())
    for (const std::string& name : option->get_lnames()) console.out << "--" << name << '\n';
  if (takes_names(*place.command))
    for (const std::string_view group : names_taken(place.path)) offer(group, place.host, console);
  return kDone;
}

void add_completion_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("completion", "Print the completion script for a shell");
  const auto shell = std::make_shared<std::string>();
  command->add_option("shell", *shell, "bash, zsh or fish")->required();
  command->callback([=, &session] {
    session.action = [=, &session] {
      const auto script = std::ranges::find(kScripts, *shell, &Script::shell);
      if (script == kScripts.end())
        return session.misuse("completion is available for bash, zsh and fish, not for " + *shell);
      session.console.out << script->text;
      return kDone;
    };
  });
}

}  // namespace skein::cli
