// The steps of ImageBuilder that change only the configuration.
#include <nlohmann/json.hpp>
#include <sstream>

#include "events/base/ascii.h"
#include "runtime/build/build_stage.h"
#include "runtime/containers/oci/process_plan.h"
#include "runtime/images/config_changes.h"
#include "runtime/images/digest.h"

namespace skein::build {
namespace {

std::string quoted_json(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// A variable may hold several ports. Of "8080:80/TCP", only the port of the container counts.
std::string exposed_ports(const std::vector<std::string>& words) {
  std::istringstream all{joined(words)};
  std::vector<std::string> ports;
  for (std::string word; all >> word;) ports.push_back(lower_case(word.substr(word.rfind(':') + 1)));
  return joined(ports);
}

}  // namespace

// The arguments in JSON form or between blanks, with the values of their variables.
Result<std::vector<std::string>> ImageBuilder::listed_words(const Instruction& one) {
  std::vector<std::string> words;
  if (!read_list(one.arguments, words)) words = split_words(one.arguments, words_.escape());
  const Variables visible = stage_->variables();
  for (std::string& word : words) {
    auto value = words_.expand(word, visible);
    if (!value) return value.refusal();
    word = *std::move(value);
  }
  return words;
}

Result<void> ImageBuilder::argument(const Instruction& one) {
  Variables visible = stage_->variables();
  const auto set = declared_arguments(one, options_.arguments, plan_.globals, visible, words_);
  if (!set) return set.refusal();
  for (const auto& [name, value] : *set) stage_->arguments[name] = value;
  return commit({kNoRun + one.text});
}

// All values of a line refer to the variables before it.
Result<void> ImageBuilder::pairs(const Instruction& one) {
  auto all = name_values(one.keyword, one.arguments, words_.escape());
  if (!all) return all.refusal();
  const Variables before = stage_->variables();
  std::string shown = kNoRun + one.keyword;
  for (auto& [key, text] : *all) {
    const auto name = words_.expand(key, before), value = words_.expand(text, before);
    if (!name) return name.refusal();
    if (!value) return value.refusal();
    if (name->empty()) return invalid(one.keyword + " names can not be blank");
    key = *name;
    text = *value;
    shown += " " + key + "=" + text;
    if (one.keyword == "LABEL")
      stage_->config["Labels"][key] = text;
    else
      stage_->arguments.erase(key);
  }
  if (one.keyword == "ENV") images::set_variables(*all, stage_->config);
  return commit({shown});
}

// The values of --label are not expanded.
Result<void> ImageBuilder::add_labels() {
  for (const auto& [key, value] : options_.labels) {
    if (auto told = announce("LABEL " + quoted_json(key) + "=" + quoted_json(value)); !told) return told;
    stage_->config["Labels"][key] = value;
    if (auto done = commit({kNoRun + ("LABEL " + key + "=" + value)}); !done) return done;
    notify(" ---> " + images::short_id(stage_->image) + "\n");
  }
  return {};
}

Result<void> ImageBuilder::setting(const Instruction& one) {
  const std::string& kind = one.keyword;
  std::string arguments = one.arguments + one.document_lines;
  if (kind == "EXPOSE" || kind == "VOLUME") {
    const auto words = listed_words(one);
    if (!words) return words.refusal();
    arguments = kind == "EXPOSE" ? exposed_ports(*words) : quoted_json(*words);
  } else if (kind == "USER" || kind == "STOPSIGNAL") {
    const auto value = words_.expand(arguments, stage_->variables());
    if (!value) return value.refusal();
    arguments = *value;
    if (kind == "STOPSIGNAL" && signal_number(arguments) == 0) return invalid("Invalid signal: " + arguments);
  } else if (kind == "ONBUILD") {
    if (auto fine = images::check_trigger(arguments); !fine) return fine;
    if (const auto trigger = parse_instruction(arguments, one.line); !trigger) return trigger.refusal();
  }
  if (kind == "MAINTAINER") {
    stage_->author = arguments;
  } else if (kind == "USER") {
    stage_->config["User"] = arguments;
  } else if (!arguments.empty()) {
    if (auto done = images::apply_changes({kind + " " + arguments}, stage_->config); !done) return done;
  }
  return commit({kNoRun + (kind + " " + arguments)});
}

Result<void> ImageBuilder::command(const Instruction& one) {
  std::vector<std::string> words;
  if (!read_list(one.arguments, words)) {
    if (one.keyword == "SHELL") return invalid("SHELL requires the arguments to be in JSON form");
    if (!one.arguments.empty()) words = stage_->shell();
    if (!one.arguments.empty()) words.push_back(one.arguments);
  }
  if (one.keyword == "SHELL" && words.empty()) return invalid("SHELL requires at least one argument");
  const char* key = one.keyword == "CMD" ? "Cmd" : one.keyword == "SHELL" ? "Shell" : "Entrypoint";
  stage_->config[key] = words;
  if (one.keyword == "CMD") stage_->has_command = true;
  if (one.keyword == "ENTRYPOINT" && !stage_->has_command) stage_->config.erase("Cmd");  // that of the base image
  return commit({kNoRun + (one.keyword + " " + quoted_json(words))});
}

}  // namespace skein::build
