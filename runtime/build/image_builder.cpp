// The stages of a build, and the images of its steps.
#include "runtime/build/image_builder.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stop_token>

#include "runtime/build/build_stage.h"
#include "runtime/images/config_changes.h"
#include "runtime/images/digest.h"
#include "runtime/images/manifest.h"
#include "runtime/input/json_text.h"

namespace skein::build {
namespace {

using nlohmann::json;

constexpr const char* kPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr std::size_t kHistoryStepBytes = 80;  // of an entry of the history, without its text
constexpr std::size_t kEmptyArchiveBytes = 1024;

// Docker's "container_config": the text of the step, and the image on which it ran.
std::string step_json(const BuildStep& step, const std::string& base) {
  const std::string text = with_hidden_logins(step.text);
  const bool runs = !text.starts_with(kNoRun);
  return json{{"Cmd", runs ? json::array({text}) : json::array({"/bin/sh", "-c", text})}, {"Image", base}}.dump(
      -1, ' ', false, json::error_handler_t::replace);
}

std::string config_text(const json& config) { return config.dump(-1, ' ', false, json::error_handler_t::replace); }

images::Platform platform_of(const Image& image) { return {image.os, image.architecture, image.variant}; }

}  // namespace

ImageBuilder::ImageBuilder(const BuildPorts& ports, BuildOptions options, BuildContext& context, BuildOutput output)
    : ports_{ports}, options_{std::move(options)}, context_{context}, output_{std::move(output)} {}

ImageBuilder::~ImageBuilder() { ports_.claims.release(id_); }

// The second look is for a removal that was in progress during the first.
Result<Image> ImageBuilder::claimed_image(const std::string& reference) const {
  const Result<Image> image = ports_.images.find(reference);
  if (!image) return image.refusal();
  ports_.claims.use({NodeResource::Kind::image, image->id}, id_);
  return ports_.images.find(image->id);
}

// ---- the build -----------------------------------------------------------------------------------------------------

void ImageBuilder::open_cache() {
  if (!options_.use_cache) return;
  cache_ = StepCache{ports_.images};
  for (const std::string& name : options_.cache_from) {
    const auto image = claimed_image(name);
    if (const auto added = image ? cache_.add_steps_of(ports_.images, *image) : image.refusal(); !added)
      warn("--cache-from " + name + " is not used: " + added.refusal().text);
  }
}

Result<std::string> ImageBuilder::build(const Dockerfile& file) {
  auto image = build_image(file);
  if (image) return image;
  return Refusal{image.refusal().code, with_hidden_logins(image.refusal().text)};
}

Result<std::string> ImageBuilder::build_image(const Dockerfile& file) {
  words_ = WordExpander{file.escape};
  auto plan = plan_build(file, {options_.target, options_.platform, options_.arguments}, words_);
  if (!plan) return plan.refusal();
  plan_ = *std::move(plan);
  if (!context_.warning().empty()) warn(context_.warning());
  open_cache();
  steps_total_ = plan_.preamble.size() + options_.labels.size();
  for (const PlannedStage& stage : plan_.stages) steps_total_ += stage.is_needed ? stage.steps.size() : 0;
  for (const Instruction& one : plan_.preamble)
    if (auto told = announce(one.text); !told) return told.refusal();
  if (auto built = build_stages(); !built) return built.refusal();
  if (output_.gone()) return Refusal{Errc::unavailable, "build cancelled"};  // or it would take the tag
  const std::string& image = finished_[plan_.target]->image;
  if (image.empty()) return invalid("No image was generated. Is your Dockerfile empty?");
  return image;
}

// In the order of the file. A trigger of a base image can need a stage that the plan has left out.
Result<void> ImageBuilder::build_stages() {
  finished_.resize(plan_.stages.size());
  std::vector<std::size_t> ahead;
  for (std::size_t number = plan_.stages.size(); number-- > 0;)
    if (plan_.stages[number].is_needed) ahead.push_back(number);
  while (!ahead.empty()) {
    if (finished_[ahead.back()]) {
      ahead.pop_back();
      continue;
    }
    const auto missing = build_stage(ahead.back());
    if (!missing) return missing.refusal();
    if (!*missing) continue;
    if (auto fine = plan_.require(**missing); !fine) return fine;
    ahead.push_back(**missing);
  }
  return {};
}

std::optional<std::size_t> ImageBuilder::unbuilt_need(std::size_t number) const {
  for (const std::size_t need : plan_.stages[number].needs)
    if (!finished_[need]) return need;
  return std::nullopt;
}

// Returns a stage that must be built before this one, if there is one.
Result<std::optional<std::size_t>> ImageBuilder::build_stage(std::size_t number) {
  if (const auto need = unbuilt_need(number)) return need;
  if (auto begun = begin_stage(number); !begun) return begun.refusal();
  const auto triggers = take_triggers();
  if (!triggers) return triggers.refusal();
  if (const auto need = unbuilt_need(number)) return need;
  if (!triggers->empty())
    notify("# Executing " + std::to_string(triggers->size()) + " build trigger" +
           (triggers->size() == 1 ? "\n" : "s\n"));
  for (const Instruction& one : *triggers)
    if (auto done = carry_out(one); !done) return done.refusal();
  for (const Instruction& one : plan_.stages[number].steps.subspan(1)) {
    if (auto told = announce(one.text); !told) return told.refusal();
    if (auto done = carry_out(one); !done) return done.refusal();
    if (!stage_->image.empty()) notify(" ---> " + images::short_id(stage_->image) + "\n");
  }
  if (auto added = number == plan_.target ? add_labels() : Result<void>{}; !added) return added.refusal();
  if (!stage_->image.empty()) output_.made(stage_->image);
  finished_[number] = std::move(stage_);
  return std::optional<std::size_t>{};
}

Result<void> ImageBuilder::announce(const std::string& text) {
  if (output_.gone()) return Refusal{Errc::unavailable, "build cancelled"};
  steps_total_ = std::max(steps_total_, ++steps_done_);
  notify("Step " + std::to_string(steps_done_) + "/" + std::to_string(steps_total_) + " : " + with_hidden_logins(text) +
         "\n");
  return {};
}

Result<void> ImageBuilder::carry_out(const Instruction& one) {
  const std::string& kind = one.keyword;
  if (kind == "ARG") return argument(one);
  if (kind == "ENV" || kind == "LABEL") return pairs(one);
  if (kind == "WORKDIR") return work_dir(one);
  if (kind == "RUN") return run(one);
  if (kind == "CMD" || kind == "ENTRYPOINT" || kind == "SHELL") return command(one);
  if (kind != "COPY" && kind != "ADD") return setting(one);
  auto copied = copy(one);
  return copied ? copied : Result<void>{Refusal{copied.refusal().code, kind + " failed: " + copied.refusal().text}};
}

// ---- stages --------------------------------------------------------------------------------------------------------

// `platform` empty: this machine's if it can be had, else what the node has under that name.
Result<Image> ImageBuilder::base_image(const std::string& name, const std::string& platform) {
  const auto wanted = images::parse_platform(platform);
  if (!wanted) return wanted.refusal();
  std::string& known = bases_[name + " " + wanted->text()];
  auto image = claimed_image(known.empty() ? name : known);
  const auto fits = [&] { return image && images::runs_on(platform_of(*image), *wanted); };
  if (known.empty() && (options_.pull || !fits())) {
    std::stop_source unwanted;
    const Progress progress = [&](const nlohmann::json& line) {
      output_.progress(line);
      if (output_.gone()) unwanted.request_stop();
    };
    const auto pulled =
        ports_.images.pull({name, platform, options_.credentials(name), unwanted.get_token()}, progress);
    if (pulled || options_.pull || !image) image = pulled ? claimed_image(*pulled) : pulled.refusal();
  }
  if (!image) return image;
  known = image->id;
  if (fits()) return image;
  const std::string other = "image " + name + " is for " + platform_of(*image).text() + ", not for " + wanted->text();
  if (!platform.empty()) return Refusal{Errc::not_found, other};
  warn(other);
  return image;
}

// What "scratch" is for another platform than this machine's.
Result<Image> ImageBuilder::empty_image(const std::string& platform) {
  std::size_t left = kEmptyArchiveBytes;
  const ByteSource zeros = [&left](char* into, std::size_t size) -> Result<std::size_t> {
    const std::size_t count = std::min(size, left);
    std::fill_n(into, count, '\0');
    left -= count;
    return count;
  };
  const std::string comment = "scratch for " + platform;
  for (const Image& image : ports_.images.list())
    if (image.comment == comment && image.tags.empty() && image.size_bytes == 0) return claimed_image(image.id);
  const auto id = ports_.images.import(zeros, {"", "", {}, comment, platform});
  return id ? claimed_image(*id) : id.refusal();
}

Result<void> ImageBuilder::begin_stage(std::size_t number) {
  const PlannedStage& planned = plan_.stages[number];
  if (auto told = announce(planned.steps.front().text); !told) return told;
  stage_ = planned.parent ? std::make_unique<Stage>(*finished_[*planned.parent]) : std::make_unique<Stage>();
  stage_->number = number;
  stage_->has_command = false;
  const std::string& platform = planned.platform.empty() ? options_.platform : planned.platform;
  const bool is_scratch = planned.base == "scratch";
  const bool is_native = images::runs_on(images::this_platform(), *images::parse_platform(platform));
  if (!planned.parent && !(is_scratch && is_native)) {
    const auto image = is_scratch ? empty_image(platform) : base_image(planned.base, platform);
    if (!image) return image.refusal();
    stage_->set_image(*image);
    if (json config = json_or_null(image->config_json, kStoredJson); config.is_object())
      stage_->config = std::move(config);
    if (auto fine = images::prepare_for_changes(stage_->config); !fine) return fine;
  }
  const std::vector<std::string> env = stage_->env();
  for (const auto& [name, value] : variables_of(env)) stage_->arguments.erase(name);  // ENV hides an inherited ARG
  if (std::none_of(env.begin(), env.end(), [](const auto& each) { return each.starts_with("PATH="); }))
    stage_->config["Env"].push_back(kPath);
  notify(" ---> " + (stage_->image.empty() ? "" : images::short_id(stage_->image)) + "\n");
  return {};
}

// The ONBUILD triggers of the base image are removed, so that they do not run for images built on this one.
Result<std::vector<Instruction>> ImageBuilder::take_triggers() {
  const json texts = stage_->config.value("OnBuild", json());
  stage_->config.erase("OnBuild");
  std::vector<Instruction> triggers;
  for (const std::string text : texts) {
    if (auto fine = images::check_trigger(text); !fine) return fine.refusal();
    auto one = parse_instruction(text, 0);
    if (!one) return one.refusal();
    if (auto added = plan_.add_needs(*one, stage_->number); !added) return added.refusal();
    triggers.push_back(*std::move(one));
  }
  return triggers;
}

// ---- images --------------------------------------------------------------------------------------------------------

Result<ImageFiles> ImageBuilder::files_of(const std::string& image) {
  const auto layers = image.empty() ? std::vector<std::string>{} : ports_.images.layers(image);
  if (!layers) return layers.refusal();
  auto folder = context_.scratch();
  return folder ? ImageFiles::mount(*std::move(folder), *layers) : folder.refusal();
}

bool ImageBuilder::is_cached(const BuildStep& step) {
  const auto id =
      cache_.made_by(step_key(step, stage_->layers, config_text(stage_->config)), step_json(step, stage_->image));
  if (!id) return false;
  const auto image = claimed_image(*id);
  if (!image) return false;
  notify(" ---> Using cache\n");
  stage_->set_image(*image);
  return true;
}

Result<bool> ImageBuilder::is_imported(const BuildStep& step, bool has_layer) {
  const Image* image = cache_.containing(step_key(step, stage_->layers, config_text(stage_->config)));
  if (image == nullptr) return false;
  StepLayer layer;
  if (has_layer) {
    const std::vector<std::string>& below = stage_->layers;
    const auto folders = ports_.images.layers(image->id);
    if (!folders || folders->size() <= below.size() || !std::equal(below.begin(), below.end(), image->diff_ids.begin()))
      return false;
    layer.files = (*folders)[below.size()];
  }
  notify(" ---> Using cache\n");
  if (auto stored = store(step, std::move(layer)); !stored) return stored.refusal();
  return true;
}

Result<void> ImageBuilder::reuse_or(const BuildStep& step, bool has_layer, const std::function<Result<void>()>& make) {
  if (is_cached(step)) return {};
  const auto imported = is_imported(step, has_layer);
  if (!imported) return imported.refusal();
  return *imported ? Result<void>{} : make();
}

// Steps with a layer have asked the cache before they made it.
Result<void> ImageBuilder::commit(const BuildStep& step, StepLayer layer) {
  stage_->history_bytes += kHistoryStepBytes + step.text.size();
  config_bytes_ += config_text(stage_->config).size() + stage_->history_bytes;
  if (config_bytes_ > kBuildConfigBytesMax)
    return invalid("too many or too large steps: their configurations and histories may have " +
                   std::to_string(kBuildConfigBytesMax) + " bytes in all");
  if (layer.archive) return store(step, std::move(layer));
  return reuse_or(step, false, [&] { return store(step, {}); });
}

Result<void> ImageBuilder::store(const BuildStep& step, StepLayer layer) {
  const bool has_layer = layer.archive || !layer.files.empty();
  DerivedImage image;
  image.config_json = config_text(stage_->config);
  image.base = stage_->image;
  image.layer = std::move(layer.archive);
  image.layer_files = std::move(layer.files);
  image.step_json = step_json(step, stage_->image);
  image.created_by = (step.text.starts_with(kNoRun) ? "/bin/sh -c " : "") + with_hidden_logins(step.text);
  image.comment = step_key(step, stage_->layers, image.config_json);
  image.author = stage_->author;
  image.on_id = [this](const std::string& id) { ports_.claims.use({NodeResource::Kind::image, id}, id_); };
  const auto id = ports_.images.derive(image);
  if (!id) return id.refusal();
  stage_->image = *id;
  if (!has_layer) return {};
  const auto made = ports_.images.find(*id);
  if (made) stage_->set_image(*made);
  return made ? Result<void>{} : made.refusal();
}

}  // namespace skein::build
