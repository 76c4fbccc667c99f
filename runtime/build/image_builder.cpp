#include "runtime/build/image_builder.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "events/base/ascii.h"
#include "runtime/build/build_stage.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/config_changes.h"
#include "runtime/images/digest.h"
#include "runtime/input/json_text.h"

namespace skein::build {
namespace {

using nlohmann::json;

constexpr const char* kPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr std::size_t kHistoryStepBytes = 80;  // of an entry of the history, without its text

// The build cache identifies a step by its text and the image on which it ran.
std::string step_json(const std::string& text, const std::string& base) {
  const bool runs = !text.starts_with(kNoRun);
  return json{{"Cmd", runs ? json::array({text}) : json::array({"/bin/sh", "-c", text})}, {"Image", base}}.dump();
}

}  // namespace

ImageBuilder::ImageBuilder(const BuildPorts& ports, BuildOptions options, const BuildContext& context,
                           BuildOutput output)
    : ports_{ports},
      options_{std::move(options)},
      context_{context},
      output_{std::move(output)},
      known_{ports.images.list()} {
  if (!options_.cache_from.empty()) keep_known_of(options_.cache_from);
}

// Restricts the build cache to these images and the images of their earlier steps.
void ImageBuilder::keep_known_of(const std::vector<std::string>& images) {
  std::set<std::string> kept;
  for (const std::string& name : images) {
    auto image = ports_.images.find(name);
    while (image && kept.insert(image->id).second) image = ports_.images.find(image->parent);
  }
  std::erase_if(known_, [&](const Image& image) { return !kept.contains(image.id); });
}

ImageBuilder::~ImageBuilder() { ports_.claims.release(id_); }

// The second look is for a removal that was in progress during the first.
Result<Image> ImageBuilder::claimed_image(const std::string& reference) const {
  const Result<Image> image = ports_.images.find(reference);
  if (!image) return image.refusal();
  ports_.claims.use({NodeResource::Kind::image, image->id}, id_);
  return ports_.images.find(image->id);
}

// ---- the build -----------------------------------------------------------------------------------------------------

Result<void> ImageBuilder::check(const Dockerfile& file) const {
  for (const Instruction& one : file.instructions) {
    if (one.keyword == "FROM") return {};
    if (one.keyword != "ARG") return invalid("no build stage in current context");
  }
  return invalid("no build stage in current context");
}

// Whether the stage is the one that was asked for: the last one unless a target is given.
bool ImageBuilder::is_target() const {
  return options_.target.empty() || lower_case(stage_->name) == lower_case(options_.target) ||
         std::to_string(stages_.size()) == options_.target;
}

// Labels of --label belong to the stage that is asked for.
Result<std::vector<Instruction>> ImageBuilder::added_labels(int line) const {
  std::vector<Instruction> steps;
  for (const auto& [key, value] : options_.labels) {
    auto label = parse_instruction("LABEL " + json(key).dump() + "=" + json(value).dump(), line);
    if (!label) return label.refusal();
    steps.push_back(*std::move(label));
  }
  return steps;
}

Result<void> ImageBuilder::step(const Instruction& one, std::size_t number, std::size_t total) {
  if (output_.gone()) return Refusal{Errc::unavailable, "build cancelled"};
  tell("Step " + std::to_string(number) + "/" + std::to_string(total) + " : " + one.text + "\n");
  if (auto done = one.keyword == "FROM" ? begin_stage(one) : carry_out(one); !done) return done;
  if (stage_ && one.keyword != "FROM" && !stage_->image.empty())
    tell(" ---> " + images::short_id(stage_->image) + "\n");
  return {};
}

Result<std::string> ImageBuilder::build(const Dockerfile& file) {
  if (auto fine = check(file); !fine) return fine.refusal();
  words_ = WordExpander{file.escape};
  const auto labels = added_labels(file.instructions.back().line);
  if (!labels) return labels.refusal();
  const std::size_t total = file.instructions.size() + labels->size();
  std::size_t number = 0;
  for (const Instruction& one : file.instructions) {
    if (one.keyword == "FROM" && stage_) {
      if (!options_.target.empty() && is_target()) break;
      if (auto ended = end_stage(); !ended) return ended.refusal();
    }
    if (auto done = step(one, ++number, total); !done) return done.refusal();
  }
  if (!is_target()) return invalid("failed to reach build target " + options_.target + " in Dockerfile");
  for (const Instruction& one : *labels)
    if (auto done = step(one, ++number, total); !done) return done.refusal();
  if (auto ended = end_stage(); !ended) return ended.refusal();
  return stages_.back().second;
}

Result<void> ImageBuilder::carry_out(const Instruction& one) {
  const std::string& kind = one.keyword;
  if (kind == "ARG") return argument(one);
  if (kind == "ENV") return environment(one);
  if (kind == "LABEL") return label(one);
  if (kind == "WORKDIR") return work_dir(one);
  if (kind == "RUN") return run(one);
  if (kind == "COPY" || kind == "ADD") return copy(one);
  if (kind == "CMD" || kind == "ENTRYPOINT" || kind == "SHELL") return command(one);
  return setting(one);
}

// ---- stages --------------------------------------------------------------------------------------------------------

Result<Image> ImageBuilder::base_image(const std::string& name) {
  auto image = claimed_image(name);
  if (image && !options_.pull) return image;
  const std::size_t slash = name.find('/');
  const std::string registry = slash == std::string::npos ? "" : name.substr(0, slash);
  const auto pulled = ports_.images.pull({name, options_.platform, options_.credentials(registry)}, output_.progress);
  return pulled ? claimed_image(*pulled) : pulled.refusal();
}

// FROM [--platform=p] image [AS name]
Result<void> ImageBuilder::begin_stage(const Instruction& one) {
  const std::vector<std::string> words = split_words(one.arguments, words_.escape());
  if (words.size() != 1 && (words.size() != 3 || lower_case(words[1]) != "as"))
    return invalid("FROM requires either one or three arguments");
  const auto name = words_.expand(words[0], global_);
  if (!name) return name.refusal();
  if (name->empty()) return invalid("base name (" + words[0] + ") should not be blank");
  stage_ = std::make_unique<Stage>();
  if (words.size() == 3) stage_->name = words[2];
  if (*name == "scratch") {
    tell(" ---> \n");
    return {};
  }
  const auto before = std::find_if(stages_.begin(), stages_.end(), [&](const auto& each) {
    return !each.first.empty() && lower_case(each.first) == lower_case(*name);
  });
  const auto image = before == stages_.end() ? base_image(*name) : ports_.images.find(before->second);
  if (!image) return image.refusal();
  stage_->image = image->id;
  if (json config = json_or_null(image->config_json, kStoredJson); config.is_object())
    stage_->config = std::move(config);
  if (auto fine = images::prepare_for_changes(stage_->config); !fine) return fine;
  const std::vector<std::string> env = stage_->env();
  if (std::none_of(env.begin(), env.end(), [](const auto& each) { return each.starts_with("PATH="); }))
    stage_->config["Env"].push_back(kPath);
  tell(" ---> " + images::short_id(image->id) + "\n");
  return run_triggers();
}

// Runs the ONBUILD triggers of the base image. They are removed, so that they do not run for images built on this one.
Result<void> ImageBuilder::run_triggers() {
  const json triggers = stage_->config.value("OnBuild", json());
  stage_->config.erase("OnBuild");
  if (!triggers.is_array() || triggers.empty()) return {};
  tell("# Executing " + std::to_string(triggers.size()) + " build trigger" + (triggers.size() == 1 ? "" : "s") + "\n");
  for (const std::string text : triggers) {
    if (auto fine = images::check_trigger(text); !fine) return fine;
    const auto one = parse_instruction(text, 0);
    if (!one) return one.refusal();
    if (auto done = carry_out(*one); !done) return done;
  }
  return {};
}

Result<void> ImageBuilder::end_stage() {
  if (stage_->image.empty()) return invalid("No image was generated. Is your Dockerfile empty?");
  output_.made(stage_->image);
  stages_.emplace_back(stage_->name, stage_->image);
  stage_.reset();
  return {};
}

// ---- variables -----------------------------------------------------------------------------------------------------

Variables ImageBuilder::variables() const {
  Variables out = variables_of(stage_->env());
  out.insert(stage_->arguments.begin(), stage_->arguments.end());  // the environment comes first
  return out;
}

// ARG name[=default]: uses the given value, the default, or the value of an ARG before the first FROM.
Result<void> ImageBuilder::argument(const Instruction& one) {
  const Variables env = stage_ ? variables_of(stage_->env()) : Variables{};
  Variables of_stage = stage_ ? variables() : Variables{};
  Variables& visible = stage_ ? of_stage : global_;
  for (const std::string& word : split_words(one.arguments, words_.escape())) {
    const std::size_t equals = std::min(word.find('='), word.size());
    const std::string name = word.substr(0, equals);
    const auto standard = words_.expand(word.substr(std::min(equals + 1, word.size())), visible);
    if (!standard) return standard.refusal();
    used_arguments_.insert(name);
    const std::string* value = nullptr;
    if (const auto given = options_.arguments.find(name); given != options_.arguments.end())
      value = &given->second;
    else if (equals < word.size())
      value = &*standard;
    else if (const auto outer = global_.find(name); stage_ && outer != global_.end())
      value = &outer->second;
    if (value == nullptr) continue;
    if (auto counted = value == &*standard ? Result<void>{} : words_.count_inserted(*value); !counted) return counted;
    if (stage_) stage_->arguments[name] = *value;
    if (!env.contains(name)) visible[name] = *value;
  }
  return stage_ ? commit(kNoRun + one.text) : Result<void>{};
}

Result<void> ImageBuilder::environment(const Instruction& one) {
  const auto pairs = name_values(one.keyword, one.arguments, words_.escape());
  if (!pairs) return pairs.refusal();
  const Variables before = variables();  // all values of a line refer to the variables before it
  std::vector<std::pair<std::string, std::string>> set;
  std::vector<std::string> shown;
  for (const auto& [key, typed] : *pairs) {
    const auto name = words_.expand(key, before), value = words_.expand(typed, before);
    if (!name) return name.refusal();
    if (!value) return value.refusal();
    set.emplace_back(*name, *value);
    shown.push_back(*name + "=" + *value);
  }
  images::set_variables(set, stage_->config);
  return commit(kNoRun + ("ENV " + joined(shown)));
}

Result<void> ImageBuilder::label(const Instruction& one) {
  const auto pairs = name_values(one.keyword, one.arguments, words_.escape());
  if (!pairs) return pairs.refusal();
  const Variables visible = variables();
  std::vector<std::string> shown;
  for (const auto& [key, typed] : *pairs) {
    const auto name = words_.expand(key, visible), value = words_.expand(typed, visible);
    if (!name) return name.refusal();
    if (!value) return value.refusal();
    stage_->config["Labels"][*name] = *value;
    shown.push_back(*name + "=" + *value);
  }
  return commit(kNoRun + ("LABEL " + joined(shown)));
}

// ---- the configuration ---------------------------------------------------------------------------------------------

Result<void> ImageBuilder::setting(const Instruction& one) {
  std::string arguments = one.arguments;
  const bool expands = one.keyword != "HEALTHCHECK" && one.keyword != "ONBUILD";
  if (expands) {
    const auto expanded = words_.expand(arguments, variables());
    if (!expanded) return expanded.refusal();
    if (!arguments.starts_with('[')) arguments = *expanded;
  }
  if (one.keyword == "MAINTAINER") return commit(kNoRun + one.text);
  if (auto done = images::apply_changes({one.keyword + " " + arguments}, stage_->config); !done) return done;
  return commit(kNoRun + (one.keyword + " " + arguments));
}

Result<void> ImageBuilder::command(const Instruction& one) {
  std::vector<std::string> words;
  if (!read_list(one.arguments, words)) {
    if (one.keyword == "SHELL") return invalid("SHELL requires the arguments to be in JSON form");
    if (!one.arguments.empty()) words = stage_->shell();
    if (!one.arguments.empty()) words.push_back(one.arguments);
  }
  const char* key = one.keyword == "CMD" ? "Cmd" : one.keyword == "SHELL" ? "Shell" : "Entrypoint";
  stage_->config[key] = words;
  if (one.keyword == "CMD") stage_->has_command = true;
  if (one.keyword == "ENTRYPOINT" && !stage_->has_command) stage_->config.erase("Cmd");  // that of the base image
  return commit(kNoRun + (one.keyword + " " + json(words).dump()));
}

Result<void> ImageBuilder::work_dir(const Instruction& one) {
  const auto typed = words_.expand(one.arguments, variables());
  if (!typed) return typed.refusal();
  const std::filesystem::path before{stage_->config.value("WorkingDir", "/")};
  const std::string path = (std::filesystem::path{"/"} / before / *typed).lexically_normal();
  stage_->config["WorkingDir"] = path;
  const std::string step = kNoRun + ("WORKDIR " + path);
  if (is_cached(step)) return {};
  if (stage_->image.empty()) return commit(step);
  const auto container = StepContainer::make(ports_, step_spec(stage_->image));  // creating it creates the directory
  if (!container) return container.refusal();
  const auto files = (*container)->files();
  if (!files) return files.refusal();
  if (open_in_root(files->path(), path, O_PATH | O_DIRECTORY)) return commit(step);
  if (auto made = make_dirs_in_root(files->path(), path, 0, 0); !made) return made;
  auto layer = (*container)->layer();
  return layer ? commit(step, std::move(*layer)) : layer.refusal();
}

// ---- images --------------------------------------------------------------------------------------------------------

// Only while every step so far was in the cache: after a new step, all later ones are new, too.
bool ImageBuilder::is_cached(const std::string& step) {
  if (!options_.use_cache) return false;
  const std::string wanted = step_json(step, stage_->image), config = stage_->config.dump();
  const auto found = std::find_if(known_.begin(), known_.end(), [&](const Image& image) {
    return image.step_json == wanted && image.config_json == config;
  });
  if (found == known_.end() || !claimed_image(found->id)) return false;
  tell(" ---> Using cache\n");
  stage_->image = found->id;
  return true;
}

Result<void> ImageBuilder::commit(const std::string& step, StepLayer layer) {
  DerivedImage image;
  image.config_json = stage_->config.dump();
  stage_->history_bytes += kHistoryStepBytes + step.size();
  config_bytes_ += image.config_json.size() + stage_->history_bytes;
  if (config_bytes_ > kBuildConfigBytesMax)
    return invalid("too many or too large steps: their configurations and histories may have " +
                   std::to_string(kBuildConfigBytesMax) + " bytes in all");
  if (!layer.archive && is_cached(step)) return {};
  image.base = stage_->image;
  image.layer = std::move(layer.archive);
  image.layer_files = std::move(layer.files);
  image.step_json = step_json(step, stage_->image);
  image.created_by = step.starts_with(kNoRun) ? "/bin/sh -c " + step : step;
  image.on_id = [this](const std::string& id) { ports_.claims.use({NodeResource::Kind::image, id}, id_); };
  const auto id = ports_.images.derive(image);
  if (!id) return id.refusal();
  stage_->image = *id;
  return {};
}

}  // namespace skein::build
