#include "tools/skein/usage.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <memory>
#include <ostream>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "tools/skein/format/suggestion.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"

namespace skein::cli {
namespace {

// Commands that pass on all further arguments, which the parser does not know.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kPassedOn{
    {{"create", "IMAGE [COMMAND] [ARG...]"},
     {"run", "IMAGE [COMMAND] [ARG...]"},
     {"exec", "CONTAINER COMMAND [ARG...]"},
     {"top", "CONTAINER [PS OPTIONS]"},
     {"rehearse", "[COMMAND] [ARG...]"},
     {"ssh", "[MACHINE] [COMMAND] [ARG...]"}}};

std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

bool takes_several(const CLI::Option& argument) { return argument.get_expected_max() > 1; }

// "services" -> "service". CLI11 2.4 refuses ':' and '=' in a name, so such an argument has an option_text().
std::string noun_of(const CLI::Option& argument) {
  if (!argument.get_option_text().empty()) return argument.get_option_text();
  const std::string name = argument.get_name(true);
  const bool plural = takes_several(argument) && name.ends_with('s');
  return plural ? name.substr(0, name.size() - 1) : name;
}

std::string placeholder_of(const CLI::Option& argument) { return upper_case(noun_of(argument)); }

std::vector<const CLI::Option*> arguments_of(const CLI::App& command) {
  return command.get_options([](const CLI::Option* option) { return option->get_positional(); });
}

// "skein service rm [OPTIONS] SERVICE [SERVICE...]"
std::string usage_of(const CLI::App& command) {
  std::string out = path_of(command) + " [OPTIONS]";
  if (!commands_of(command).empty()) out += command.get_require_subcommand_min() == 0 ? " [COMMAND]" : " COMMAND";
  for (const CLI::Option* argument : arguments_of(command)) {
    const std::string name = placeholder_of(*argument);
    const std::string text = takes_several(*argument) ? name + " [" + name + "...]" : name;
    out += argument->get_required() ? " " + text : " [" + (takes_several(*argument) ? name + "..." : name) + "]";
  }
  const auto passed =
      std::ranges::find(kPassedOn, command.get_name(), &std::pair<std::string_view, std::string_view>::first);
  if (path_of(command) == "skein top") return out + " [CONTAINER [PS OPTIONS]]";
  return command.get_prefix_command() && passed != kPassedOn.end() ? out + " " + std::string{passed->second} : out;
}

class HelpStyle final : public CLI::Formatter {
 public:
  HelpStyle() { column_width(32); }
  std::string make_usage(const CLI::App* command, std::string) const override {
    return "\nUsage:  " + usage_of(*command) + "\n";
  }
  // The usage line has the names of arguments; this adds their descriptions.
  std::string make_positionals(const CLI::App* command) const override {
    std::string out;
    for (const CLI::Option* argument : arguments_of(*command))
      if (const std::string& told = argument->get_description(); !told.empty())
        out += "  " + placeholder_of(*argument) + ": " + told + "\n";
    return out.empty() ? out : "\n" + out;
  }
};

// The command that was being parsed when the error occurred.
const CLI::App& innermost(const CLI::App& app) {
  const auto chosen = app.get_subcommands();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): an App is never a temporary
  return chosen.empty() ? app : innermost(*chosen.front());
}

std::vector<std::string> flags_of(const CLI::App& command) {
  std::vector<std::string> out;
  for (const CLI::Option* option : command.get_options())
    for (const std::string& name : option->get_lnames()) out.push_back("--" + name);
  return out;
}

// `ps`, `images`, and the `ls` and `inspect` of what is not in the event log.
bool reads_this_node(const CLI::App& command) {
  const std::string& name = command.get_name();
  const bool reads = name == "ls" || name == "ps" || name == "inspect" || name == "images";
  const CLI::App* group = command.get_parent();
  if (!reads || group == nullptr) return false;
  const std::string& kind = group->get_name();
  return group->get_parent() == nullptr || kind == "container" || kind == "image" || kind == "volume";
}

// Names the flag without its value.
std::string words_of_extras(const CLI::App& command) {
  auto words = command.remaining();
  for (const CLI::App* outer = command.get_parent(); words.empty() && outer != nullptr; outer = outer->get_parent())
    words = outer->remaining();
  const auto flag = std::ranges::find_if(words, [](const std::string& word) { return word.starts_with('-'); });
  if (flag == words.end()) return "unexpected argument: " + (words.empty() ? "" : words.front());
  const std::string name = flag->substr(0, flag->find('='));
  if (name == "--at" && reads_this_node(command))
    return "--at needs the event log, which has the objects of the cluster, but not the containers, images and volumes "
           "of a node; \"skein log report --object NAME\" shows what people did to them";
  return "unknown flag: " + name + suggestion(name, flags_of(command));
}

// "name at least one service", "--at needs a time or a log index", "invalid argument "x" for --time"
std::string words_of(const CLI::App& command, const CLI::ParseError& error) {
  std::string text = error.what();
  const bool unknown_flag =
      std::ranges::any_of(command.remaining(), [](const std::string& word) { return word.starts_with('-'); });
  if (unknown_flag || dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr) return words_of_extras(command);
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name();
    if (text == name + " is required" && name.starts_with('-')) return "missing flag: " + name;
    if (text == name + " is required")
      return takes_several(*option) ? "specify at least one " + noun_of(*option)
                                    : "missing argument: " + placeholder_of(*option);
    if (text.starts_with(name + ": ") && dynamic_cast<const CLI::ArgumentMismatch*>(&error) != nullptr)
      return name + (name == "--at" ? " needs a time or a log index" : " needs a value");
    const std::string unreadable = "Could not convert: " + name + " = ";
    if (text.starts_with(unreadable))
      return "invalid argument " + in_quotes(text.substr(unreadable.size())) + " for " + name;
  }
  return text;
}

int refuse_command(const CLI::App& group, const std::string& word, Terminal& console) {
  std::vector<std::string> names;
  for (const CLI::App* each : commands_of(group)) names.push_back(each->get_name());
  console.err << printable("skein: unknown command: {} {}{}\n\nRun '{} --help' for more information\n", path_of(group),
                           word, suggestion(word, names), path_of(group));
  return kFailed;
}

// App::help() would print the help of the subcommand that was parsed.
Printable help_of(const CLI::App& command) {
  return Printable::lines(command.get_formatter()->make_help(&command, "", CLI::AppFormatMode::Normal));
}

int help(const CLI::App& app, const std::vector<std::string>& words, Terminal& console) {
  const CLI::App* command = &app;
  for (const std::string& word : words) {
    const auto commands = commands_of(*command);
    const auto next = std::ranges::find_if(commands, [&](const CLI::App* each) { return each->check_name(word); });
    if (next == commands.end()) return refuse_command(*command, word, console);
    command = *next;
  }
  console.out << help_of(*command);
  return kDone;
}

}  // namespace

void set_help_style(CLI::App& app) { app.formatter(std::make_shared<HelpStyle>()); }

void add_help_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("help", "Show the help of a command");
  const auto words = std::make_shared<std::vector<std::string>>();
  command->add_option("commands", *words);
  command->callback(
      [=, &app, &session] { session.action = [=, &app, &session] { return help(app, *words, session.console); }; });
}

std::string path_of(const CLI::App& command) {
  return command.get_parent() ? path_of(*command.get_parent()) + " " + command.get_name() : command.get_name();
}

Printable with_usage(const CLI::App& command, const Printable& what) {
  return what +
         printable("\n\nUsage:  {}\n\nRun '{} --help' for more information", usage_of(command), path_of(command));
}

std::optional<Printable> fault_in_words(const CLI::App& command, const std::vector<const char*>& needed) {
  const auto words = command.remaining();
  if (!words.empty() && words.front().starts_with('-')) return with_usage(command, words_of_extras(command));
  if (words.size() >= needed.size()) return std::nullopt;
  return with_usage(command, Printable{"missing argument: "} + needed[words.size()]);
}

int report(const CLI::App& app, const CLI::ParseError& error, Terminal& console) {
  const CLI::App& command = innermost(app);
  const auto words = command.remaining();
  const bool group = !commands_of(command).empty();
  if (group && !words.empty() && !words.front().starts_with('-'))
    return refuse_command(command, words.front(), console);
  if (const auto first = app.remaining(); !first.empty() && !first.front().starts_with('-'))
    return refuse_command(app, first.front(), console);
  if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success)) {
    const bool version = dynamic_cast<const CLI::CallForVersion*>(&error) != nullptr;
    console.out << (version ? printable("{}\n", std::string{error.what()}) : help_of(command));
    return kDone;
  }
  const bool lacks_command = dynamic_cast<const CLI::RequiredError*>(&error) != nullptr;
  if (group && lacks_command && words.empty() && command.get_subcommands().empty()) {  // as in docker
    console.err << help_of(command);
    return kDone;
  }
  console.err << with_usage(command, words_of(command, error)) << '\n';
  return kBadUsage;
}

}  // namespace skein::cli
