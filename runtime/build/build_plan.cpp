#include "runtime/build/build_plan.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text.h"
#include "runtime/build/run_mount.h"
#include "runtime/images/manifest.h"

namespace skein::build {
namespace {

Refusal at_line(const Instruction& one, const Refusal& why) {
  return {why.code, "Dockerfile line " + std::to_string(one.line) + ": " + why.text};
}

void put_platform(const std::string& prefix, const images::Platform& platform, Variables& into) {
  into[prefix + "PLATFORM"] = platform.text();
  into[prefix + "OS"] = platform.os;
  into[prefix + "OSVERSION"] = "";
  into[prefix + "ARCH"] = platform.architecture;
  into[prefix + "VARIANT"] = platform.variant;
}

std::string last_stage_name(const Dockerfile& file) {
  const auto from = std::find_if(file.instructions.rbegin(), file.instructions.rend(),
                                 [](const Instruction& one) { return one.keyword == "FROM"; });
  const auto words = split_words(from == file.instructions.rend() ? "" : from->arguments, file.escape);
  return words.size() == 3 ? lower_case(words.back()) : "default";
}

// The stages and images that the mounts of a RUN name.
Result<std::vector<std::string>> mount_origins(const Instruction& one) {
  std::vector<std::string> origins;
  const std::vector<std::string> mounts = one.all_flags("mount");
  if (mounts.size() > kRunMountsMax) return invalid("too many mounts: the limit is " + std::to_string(kRunMountsMax));
  for (const std::string& text : mounts) {
    const auto fields = mount_fields(text);
    if (!fields) return fields.refusal();
    for (const auto& [key, value] : *fields)
      if (key == "from" && !value.empty()) origins.push_back(value);
    if (text.find('$') != std::string::npos) continue;
    if (const auto mount = read_mount(*fields); !mount) return mount.refusal();
  }
  return origins;
}

Result<void> check_run_flags(const Instruction& one) {
  if (!one.all_flags("device").empty()) return invalid("RUN --device is not supported");
  if (const std::string security = one.flag("security"); !security.empty() && security != "sandbox")
    return invalid("RUN --security=" + security + " is not supported");
  const std::string network = one.flag("network");
  if (network.empty() || network == "default" || network == "none" || network == "host") return {};
  return invalid("unsupported network mode \"" + network + "\": use default, none or host");
}

// FROM [--platform=p] image [AS name]
Result<void> add_stage(const Instruction& one, BuildPlan& plan, WordExpander& words) {
  const std::vector<std::string> typed = split_words(one.arguments, words.escape());
  if (typed.size() != 1 && (typed.size() != 3 || lower_case(typed[1]) != "as"))
    return invalid("FROM requires either one or three arguments");
  const auto base = words.expand(typed[0], plan.globals), platform = words.expand(one.flag("platform"), plan.globals);
  if (!base) return base.refusal();
  if (!platform) return platform.refusal();
  if (base->empty()) return invalid("base name (" + typed[0] + ") should not be blank");
  if (const auto parsed = images::parse_platform(*platform); !parsed) return parsed.refusal();
  PlannedStage stage{{&one, 1}, typed.size() == 3 ? lower_case(typed[2]) : "", *base, *platform};
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; };
  if (typed.size() == 3 &&
      (!is_letter(stage.name[0]) || !std::all_of(stage.name.begin(), stage.name.end(), is_allowed)))
    return invalid("invalid name for build stage: \"" + typed[2] +
                   "\", name can't start with a number or contain symbols");
  if (const auto same = plan.named.equal_range(lower_case(*base)); same.first != same.second) {
    stage.parent = std::prev(same.second)->second;
    stage.needs.push_back(*stage.parent);
  }
  if (!stage.name.empty()) plan.named.emplace(stage.name, plan.stages.size());
  plan.stages.push_back(std::move(stage));
  return {};
}

Result<void> add_instruction(const Instruction& one, const PlanRequest& request, BuildPlan& plan, WordExpander& words) {
  if (one.keyword == "FROM") return add_stage(one, plan, words);
  std::span<const Instruction>& steps = plan.stages.empty() ? plan.preamble : plan.stages.back().steps;
  steps = {&one - steps.size(), steps.size() + 1};
  if (!plan.stages.empty()) return {};
  if (one.keyword != "ARG") return invalid("no build stage in current context");
  const auto set = declared_arguments(one, request.arguments, {}, plan.globals, words);
  return set ? Result<void>{} : set.refusal();
}

}  // namespace

Result<Variables> declared_arguments(const Instruction& one, const Variables& given, const Variables& outer,
                                     Variables& visible, WordExpander& words) {
  Variables set;
  for (const std::string& word : split_words(one.arguments, words.escape())) {
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    if (name.empty()) return invalid("ARG names can not be blank");
    const Variables& source = given.contains(name) ? given : outer;
    if (!given.contains(name) && equals != std::string::npos) {
      const auto value = words.expand(word.substr(equals + 1), visible);
      if (!value) return value.refusal();
      visible[name] = set[name] = *value;
    } else if (const auto found = source.find(name); found != source.end()) {
      if (auto counted = words.count_inserted(found->second); !counted) return counted.refusal();
      visible[name] = set[name] = found->second;
    }
  }
  return set;
}

Result<std::optional<std::size_t>> BuildPlan::stage_named(const std::string& from, std::size_t user) const {
  std::optional<std::size_t> found = parse_number<std::size_t>(from);
  const auto same = named.equal_range(lower_case(from));
  for (auto each = same.first; each != same.second && (!found || each->second < user); ++each) found = each->second;
  if (!found || *found < user) return found;
  return invalid("cannot use stage \"" + from + "\": it must be defined before the current stage");
}

Result<void> BuildPlan::add_needs(const Instruction& one, std::size_t user) {
  if (auto fine = check_run_flags(one); !fine) return fine;
  auto origins = mount_origins(one);
  if (!origins) return origins.refusal();
  if (!one.flag("from").empty()) origins->push_back(one.flag("from"));
  for (const std::string& from : *origins) {
    if (from.find('$') != std::string::npos)
      return invalid("variable expansion is not supported for from=" + from + ": name a stage with FROM " + from +
                     " AS name");
    const auto stage = stage_named(from, user);
    if (!stage) return stage.refusal();
    if (*stage)
      stages[user].needs.push_back(**stage);
    else
      stages[user].other_images.push_back(from);
  }
  return {};
}

Result<void> BuildPlan::require(std::size_t stage) {
  for (std::vector<std::size_t> ahead{stage}; !ahead.empty();) {
    const std::size_t next = ahead.back();
    ahead.pop_back();
    if (std::exchange(stages[next].is_needed, true)) continue;
    for (const Instruction& one : stages[next].steps)
      if (auto added = add_needs(one, next); !added) return at_line(one, added.refusal());
    ahead.insert(ahead.end(), stages[next].needs.begin(), stages[next].needs.end());
  }
  return {};
}

Result<BuildPlan> plan_build(const Dockerfile& file, const PlanRequest& request, WordExpander& words) {
  const auto platform = images::parse_platform(request.platform);
  if (!platform) return platform.refusal();
  BuildPlan plan;
  put_platform("BUILD", images::this_platform(), plan.globals);
  put_platform("TARGET", *platform, plan.globals);
  plan.globals["TARGETSTAGE"] = request.target.empty() ? last_stage_name(file) : request.target;
  for (auto& [name, value] : plan.globals)
    if (const auto given = request.arguments.find(name); given != request.arguments.end()) value = given->second;
  for (const Instruction& one : file.instructions)
    if (auto added = add_instruction(one, request, plan, words); !added) return at_line(one, added.refusal());
  if (plan.stages.empty()) return invalid("no build stage in current context");
  plan.target = plan.stages.size() - 1;
  if (!request.target.empty()) {
    const auto target = plan.stage_named(request.target, plan.stages.size());
    if (!target || !*target) return invalid("failed to reach build target " + request.target + " in Dockerfile");
    plan.target = **target;
  }
  if (auto fine = plan.require(plan.target); !fine) return fine.refusal();
  return plan;
}

}  // namespace skein::build
