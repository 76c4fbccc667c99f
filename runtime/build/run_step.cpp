// The step of ImageBuilder that runs a container: RUN.
#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>

#include "events/base/ascii.h"
#include "runtime/build/build_stage.h"
#include "runtime/build/unfinished_steps.h"
#include "runtime/images/digest.h"

namespace skein::build {
namespace {

constexpr std::array<std::string_view, 5> kProxies{"HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "NO_PROXY", "ALL_PROXY"};

// One here-document alone is a script. Beside other words, the shell gets them as they were typed.
const HereDocument* script_of(const Instruction& one) {
  const bool is_alone = one.documents.size() == 1 && argument_words(one.arguments, '\\').size() == 1;
  return is_alone ? &one.documents.front() : nullptr;
}

// As in BuildKit, "#!" after the tabs that "<<-" removes is a comment.
bool has_interpreter(const Instruction& one) {
  return script_of(one) != nullptr && one.document_lines.starts_with("\n#!");
}

std::vector<std::string> command_of(const Instruction& one, std::vector<std::string> shell) {
  if (std::vector<std::string> words; read_list(one.arguments, words)) return words;
  const HereDocument* script = script_of(one);
  shell.push_back(script != nullptr ? script->content : one.arguments + one.document_lines);
  return shell;
}

// Proxies that no ARG declares are left out, because they do not change the result. So are the values of secrets.
BuildStep run_step(const Instruction& one, const std::vector<std::string>& words, const Variables& arguments,
                   const std::vector<StepMount>& mounts) {
  std::string text = arguments.empty() ? "" : "|" + std::to_string(arguments.size()) + " ";
  for (const auto& [name, value] : arguments) text += name + "=" + value + " ";
  nlohmann::json detail = nlohmann::json::array({words, arguments, one.flag("network")});
  if (has_interpreter(one)) detail.push_back(one.documents.front().name);
  for (const StepMount& mount : mounts) {
    const RunMount& flag = mount.flag;
    detail.push_back(
        nlohmann::json::array({static_cast<int>(flag.type), flag.target, flag.id, flag.env, flag.read_only,
                               flag.required, flag.size_bytes, flag.uid, flag.gid, flag.mode, mount.hash}));
  }
  return {text + joined(words), detail.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

}  // namespace

Result<std::vector<StepMount>> ImageBuilder::mounts_of(const Instruction& one, OpenSources& open) {
  std::vector<StepMount> mounts;
  const Variables visible = one.flags.empty() ? Variables{} : stage_->variables();
  for (const std::string& text : one.all_flags("mount")) {
    auto fields = mount_fields(text);
    if (!fields) return fields.refusal();
    for (auto& [key, typed] : *fields) {
      auto value = key == "from" ? typed : words_.expand(typed, visible);
      if (!value) return value.refusal();
      typed = *std::move(value);
    }
    auto flag = read_mount(*fields);
    if (!flag) return flag.refusal();
    if (flag->type == RunMount::Type::ssh) {
      warn("--mount=type=ssh is left out: builds have no SSH agent. Pass a key with --mount=type=secret");
      continue;
    }
    if (!flag->target.empty()) flag->target = stage_->path_of(flag->target);
    if (flag->target == "/") return invalid("invalid mount target \"/\"");
    StepMount& mount = mounts.emplace_back(StepMount{*std::move(flag)});
    if (mount.flag.type == RunMount::Type::secret && options_.secrets.contains(mount.flag.id)) mount.hash = "given";
    if (mount.flag.type != RunMount::Type::bind && mount.flag.from.empty()) continue;
    const auto root = source_root(mount.flag.from, open);
    auto source = root ? open.finder.source_at(*root, mount.flag.source) : root.refusal();
    if (!source) return source.refusal();
    mount.source.push_back(*std::move(source));
    const auto hash = hash_of(mount.source);
    if (!hash) return hash.refusal();
    mount.hash = *hash;
  }
  return mounts;
}

// All but the command and the mounts. What the step writes below a VOLUME belongs to its layer.
Result<StandaloneSpec> ImageBuilder::run_spec(const Instruction& one) const {
  const std::string network = one.flag("network");
  if (network == "host" && !is_on(options_.step.common, kHostNetwork))
    return invalid("RUN --network=host is not allowed, unless the build has --network host");
  StandaloneSpec step = network == "none" ? options_.step_without_network : options_.step;
  step.options["WithoutImageVolumes"] = true;
  ContainerSpec& spec = *step.common.mutable_spec()->mutable_container();
  spec.set_image(stage_->image);
  spec.mutable_healthcheck()->add_test("NONE");
  spec.clear_command();
  spec.clear_args();
  for (const std::string& each : stage_->env())
    if (!stage_->arguments.contains(each.substr(0, each.find('=')))) spec.add_env(each);
  for (const auto& [name, value] : stage_->arguments) spec.add_env(name + "=" + value);
  const Variables declared = stage_->variables();
  for (const auto& [name, value] : options_.arguments)
    if (std::find(kProxies.begin(), kProxies.end(), upper_case(name)) != kProxies.end() && !declared.contains(name))
      spec.add_env(name + "=" + value);
  spec.set_user(stage_->config.value("User", ""));
  spec.set_dir(stage_->config.value("WorkingDir", ""));
  return step;
}

Result<void> ImageBuilder::run_container(StandaloneSpec spec, StepMounts& mounts, const BuildStep& step,
                                         bool may_stay) {
  if (!spec.common.spec().container().mounts().empty()) {
    const auto files = files_of(stage_->image);
    if (!files) return files.refusal();
    mounts.note_mount_points(files->root(), spec);
  }
  const auto& typed = spec.common.spec().container().command();
  const std::string shown = joined({typed.begin(), typed.end()});
  if (!may_stay) spec.options[kEndsWithBuild] = true;
  const auto made = StepContainer::make(ports_, std::move(spec));
  if (!made) return made.refusal();
  StepContainer& container = **made;
  notify(" ---> Running in " + images::short_id(container.id()) + "\n");
  const auto print = [&](const LogLine& line) {
    notify(line.error_stream ? "\x1b[91m" + line.text + "\x1b[0m" : line.text);
  };
  const auto code = container.run(print, output_.gone);
  if (!code) return code.refusal();
  if (may_stay) container.keep();
  failed_code_ = *code;
  if (*code != 0)
    return Refusal{Errc::failed_precondition,
                   "The command '" + shown + "' returned a non-zero code: " + std::to_string(*code)};
  mounts.remove_mount_points(container.changed_files());
  auto layer = container.layer();
  if (!layer) return layer.refusal();
  if (auto done = commit(step, *std::move(layer)); !done) return done;
  if (!may_stay) notify(" ---> Removed intermediate container " + images::short_id(container.id()) + "\n");
  return {};
}

Result<void> ImageBuilder::run_command(const Instruction& one, const std::vector<StepMount>& wanted,
                                       StandaloneSpec spec, const BuildStep& step) {
  StepMounts mounts{ports_, context_};
  if (auto added = mounts.add(wanted, options_.secrets, spec); !added) return added;
  for (const StepMount& mount : wanted)
    if (mount.flag.type == RunMount::Type::secret && !options_.secrets.contains(mount.flag.id))
      warn("the secret " + mount.flag.id + " is not mounted: pass it with skein build --secret");
  std::vector<std::string> words = command_of(one, stage_->shell());
  if (has_interpreter(one)) {
    const auto path = mounts.add_script(one.documents.front(), spec);
    if (!path) return path.refusal();
    words.back() = *path;
  }
  for (const std::string& word : words) spec.common.mutable_spec()->mutable_container()->add_command(word);
  // A container with mounts cannot start again without them, and may have a secret in its environment.
  const bool may_stay = options_.keep_containers && wanted.empty() && !has_interpreter(one);
  return run_container(std::move(spec), mounts, step, may_stay);
}

Result<void> ImageBuilder::run(const Instruction& one) {
  const std::vector<std::string> words = command_of(one, stage_->shell());
  if (words.empty()) return invalid("RUN requires at least one argument");
  OpenSources open{SourceFinder{matcher_}};
  const auto wanted = mounts_of(one, open);
  if (!wanted) return wanted.refusal();
  if (stage_->image.empty() && wanted->empty()) return invalid("RUN failed: an empty image has no programs");
  if (auto made = stage_->image.empty() ? commit({kNoRun + std::string{"FROM scratch"}}) : Result<void>{}; !made)
    return made;
  auto spec = run_spec(one);
  if (!spec) return spec.refusal();
  const BuildStep step = run_step(one, words, stage_->arguments, *wanted);
  return reuse_or(step, true, [&] { return run_command(one, *wanted, *std::move(spec), step); });
}

}  // namespace skein::build
