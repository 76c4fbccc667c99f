// The steps of ImageBuilder that change files: RUN, COPY and ADD.
#include <array>
#include <filesystem>

#include "events/base/ascii.h"
#include "runtime/build/build_stage.h"
#include "runtime/build/remote_source.h"
#include "runtime/containers/files/file_changes.h"
#include "runtime/containers/oci/user.h"
#include "runtime/images/digest.h"

namespace skein::build {
namespace {

constexpr std::array kAlwaysAllowed{"HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "NO_PROXY", "ALL_PROXY"};

bool is_proxy(const std::string& name) {
  return std::any_of(kAlwaysAllowed.begin(), kAlwaysAllowed.end(),
                     [&](const char* each) { return lower_case(name) == lower_case(each); });
}

Result<StepLayer> layer_in(const std::string& directory) {
  auto archive = layer_of_changes(directory);
  return archive ? Result<StepLayer>{{*std::move(archive), directory + "/upper"}} : archive.refusal();
}

Refusal of_step(const Instruction& one, const Refusal& why) { return {why.code, one.keyword + " failed: " + why.text}; }

}  // namespace

StandaloneSpec ImageBuilder::step_spec(const std::string& image) const {
  StandaloneSpec step = options_.step;
  ContainerSpec& spec = *step.common.mutable_spec()->mutable_container();
  spec.set_image(image);
  spec.mutable_healthcheck()->add_test("NONE");
  spec.clear_command();
  spec.clear_args();
  spec.add_command("/bin/true");  // replaced by the command of the step, if it has one
  return step;
}

// Build arguments as "a=1", sorted, without those that the environment also has.
std::vector<std::string> ImageBuilder::run_arguments() const {
  std::vector<std::string> out;
  const Variables env = variables_of(stage_->env());
  Variables all = stage_->arguments;
  for (const auto& [name, value] : options_.arguments)
    if (is_proxy(name)) all.emplace(name, value);
  for (const auto& [name, value] : all)
    if (!env.contains(name)) out.push_back(name + "=" + value);
  return out;
}

// The text by which the cache identifies the step. Proxies are left out, because they do not change the result.
std::string ImageBuilder::run_text(const std::vector<std::string>& words, std::vector<std::string> arguments) const {
  std::erase_if(arguments, [&](const std::string& each) {
    const std::string name = each.substr(0, each.find('='));
    return is_proxy(name) && !stage_->arguments.contains(name);
  });
  if (arguments.empty()) return joined(words);
  return "|" + std::to_string(arguments.size()) + " " + joined(arguments) + " " + joined(words);
}

StandaloneSpec ImageBuilder::run_spec(const std::vector<std::string>& words,
                                      const std::vector<std::string>& arguments) const {
  StandaloneSpec step = step_spec(stage_->image);
  ContainerSpec& spec = *step.common.mutable_spec()->mutable_container();
  spec.clear_command();
  for (const std::string& word : words) spec.add_command(word);
  for (const std::string& each : stage_->env()) spec.add_env(each);
  for (const std::string& each : arguments) spec.add_env(each);
  spec.set_user(stage_->config.value("User", ""));
  spec.set_dir(stage_->config.value("WorkingDir", ""));
  return step;
}

// Refused: the command has failed.
Result<void> ImageBuilder::run_container(StepContainer& container, const std::vector<std::string>& words) {
  tell(" ---> Running in " + images::short_id(container.id()) + "\n");
  const auto print = [&](const LogLine& line) {
    tell(line.error_stream ? "\x1b[91m" + line.text + "\x1b[0m" : line.text);
  };
  const auto code = container.run(print, output_.gone);
  if (!code) return code.refusal();
  if (options_.keep_containers) container.keep();
  failed_code_ = *code;
  if (*code == 0) return {};
  return Refusal{Errc::failed_precondition,
                 "The command '" + joined(words) + "' returned a non-zero code: " + std::to_string(*code)};
}

Result<void> ImageBuilder::run(const Instruction& one) {
  if (!one.flags.empty())
    return invalid("the " + one.flags.front().substr(0, one.flags.front().find('=')) +
                   " option requires BuildKit, which this daemon lacks: docker buildx create --driver docker-container "
                   "--use");
  if (stage_->image.empty()) return invalid("RUN failed: an empty image has no programs");
  std::vector<std::string> words;
  if (!read_list(one.arguments, words)) {
    words = stage_->shell();
    words.push_back(one.arguments);
  }
  const std::vector<std::string> arguments = run_arguments();
  const std::string step = run_text(words, arguments);
  if (is_cached(step)) return {};
  const auto container = StepContainer::make(ports_, run_spec(words, arguments));
  if (!container) return container.refusal();
  if (auto ended = run_container(**container, words); !ended) return ended;
  auto layer = (*container)->layer();
  if (!layer) return layer.refusal();
  if (auto done = commit(step, std::move(*layer)); !done) return done;
  if (!options_.keep_containers)
    tell(" ---> Removed intermediate container " + images::short_id((*container)->id()) + "\n");
  return {};
}

// The root directory of `from`: a stage (name or number), another image, or the build context if it is empty.
Result<std::string> ImageBuilder::source_root(const std::string& from) {
  if (from.empty()) return context_.files();
  std::string image;
  for (std::size_t at = 0; at < stages_.size(); ++at)
    if (std::to_string(at) == from || (!stages_[at].first.empty() && lower_case(stages_[at].first) == lower_case(from)))
      image = stages_[at].second;
  if (image.empty()) {
    const auto other = base_image(from);
    if (!other) return Refusal{other.refusal().code, "invalid from flag value " + from + ": " + other.refusal().text};
    image = other->id;
  }
  auto container = StepContainer::make(ports_, step_spec(image));
  if (!container) return container.refusal();
  auto files = (*container)->files();
  if (!files) return files.refusal();
  shown_.push_back(*std::move(container));
  views_.push_back(*std::move(files));
  return views_.back().path();
}

Result<std::vector<CopySource>> ImageBuilder::sources(const Instruction& one, const std::vector<std::string>& words) {
  const auto root = source_root(one.flag("from"));
  if (!root) return root.refusal();
  std::vector<CopySource> out;
  std::size_t searched = 0;
  for (auto word = words.begin(); word + 1 < words.end(); ++word) {
    if (one.keyword == "ADD" && (word->starts_with("http://") || word->starts_with("https://"))) {
      const auto folder = context_.scratch("remote-" + std::to_string(used_scratch_++));
      if (!folder) return folder.refusal();
      auto fetched = fetch_source(*word, *folder);
      if (!fetched) return fetched.refusal();
      out.push_back(*std::move(fetched));
      continue;
    }
    auto found = find_sources(*root, *word, searched);
    if (!found) return found.refusal();
    out.insert(out.end(), found->begin(), found->end());
  }
  return out;
}

Result<CopyTarget> ImageBuilder::target_in(const std::string& root, const Instruction& one, const std::string& target) {
  CopyTarget out{root, target, std::nullopt, one.keyword == "ADD"};
  const std::string typed = one.flag("chown");
  if (typed.empty() && one.flag("from").empty()) out.owner = images::Owner{};
  if (typed.empty()) return out;
  const auto expanded = words_.expand(typed, variables());
  if (!expanded) return expanded.refusal();
  const auto user = resolve_user(*expanded, {}, read_accounts(root));
  if (!user)
    return Refusal{Errc::invalid, "unable to convert uid/gid chown string to host mapping: " + user.refusal().text};
  const bool has_group = expanded->find(':') != std::string::npos;
  out.owner = images::Owner{user->uid, has_group ? user->gid : user->uid};
  return out;
}

Result<void> ImageBuilder::copy(const Instruction& one) {
  for (const std::string& flag : one.flags)
    if (!flag.starts_with("--from=") && !flag.starts_with("--chown="))
      return invalid("the " + flag.substr(0, flag.find('=')) + " option requires BuildKit, which this daemon lacks");
  std::vector<std::string> words;
  if (!read_list(one.arguments, words)) words = split_words(one.arguments, words_.escape());
  const Variables visible = variables();
  for (std::string& word : words) {
    auto expanded = words_.expand(word, visible);
    if (!expanded) return expanded.refusal();
    word = *std::move(expanded);
  }
  if (words.size() < 2) return invalid(one.keyword + " requires at least two arguments, but only one was provided");
  const auto found = sources(one, words);
  if (!found) return of_step(one, found.refusal());
  const auto hash = hash_of(*found);
  if (!hash) return of_step(one, hash.refusal());
  const bool is_folder = words.back().ends_with('/') || words.back().ends_with("/.") || words.back() == ".";
  const std::filesystem::path typed{words.back()};
  std::string target =
      (std::filesystem::path{"/"} / stage_->config.value("WorkingDir", "/") / typed).lexically_normal();
  if (is_folder && !target.ends_with('/')) target += '/';
  const std::string chown = one.flag("chown").empty() ? "" : "--chown=" + one.flag("chown") + " ";
  const std::string step = kNoRun + (one.keyword + " " + chown + *hash + " in " + target);
  if (is_cached(step)) return {};
  auto copied = copy_into_image(*found, one, target, step);
  return copied ? copied : Result<void>{of_step(one, copied.refusal())};
}

// Without an image no container can provide a root file system, so the first layer is made in a directory.
Result<void> ImageBuilder::copy_into_image(const std::vector<CopySource>& sources, const Instruction& one,
                                           const std::string& target, const std::string& step) {
  std::unique_ptr<StepContainer> container;
  std::optional<FileView> files;
  std::string directory;
  if (stage_->image.empty()) {
    auto made = context_.scratch("layer-" + std::to_string(stages_.size()) + "/upper");
    if (!made) return made.refusal();
    files.emplace(*made);
    directory = std::filesystem::path{*made}.parent_path();
  } else {
    auto step_container = StepContainer::make(ports_, step_spec(stage_->image));
    if (!step_container) return step_container.refusal();
    container = *std::move(step_container);
    auto view = container->files();
    if (!view) return view.refusal();
    files.emplace(*std::move(view));
  }
  const auto into = target_in(files->path(), one, target);
  if (!into) return into.refusal();
  if (auto copied = copy_into(sources, *into); !copied) return copied;
  auto layer = container ? container->layer() : layer_in(directory);
  if (!layer) return layer.refusal();
  auto done = commit(step, std::move(*layer));
  if (std::error_code ignored; !directory.empty()) std::filesystem::remove_all(directory, ignored);
  return done;
}

}  // namespace skein::build
