#include "runtime/containers/oci/process_plan.h"

#include <signal.h>
#include <string.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>

#include "events/base/text.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

constexpr const char* kDefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Variables in the order in which they were first set.
class ProcessVariables {
 public:
  // "NAME=value"; "NAME" alone removes it.
  void set(const std::string& entry) {
    const auto name = entry.substr(0, entry.find('='));
    const auto [place, is_new] = places_.try_emplace(name, entries_.size());
    if (is_new) entries_.emplace_back();
    const bool removes = entry.size() == name.size();
    entries_[place->second] = removes ? std::string{} : entry;
    if (removes) places_.erase(place);
  }
  std::vector<std::string> take() {
    std::erase(entries_, "");
    return std::move(entries_);
  }

 private:
  std::vector<std::string> entries_;  // empty: removed
  std::map<std::string, std::size_t> places_;
};

// DOCKER_RESOURCE_GPU=UUID1,UUID2: which generic resources the task was given (swarmkit api/genericresource).
void add_generic(const AssignedTask& task, ProcessVariables& env) {
  std::map<std::string, std::string> values;
  for (const GenericResource& item : task.generic()) {
    std::string& value = values["DOCKER_RESOURCE_" + upper_case(item.kind())];
    value += (value.empty() ? "" : ",") + (item.name().empty() ? std::to_string(item.count()) : item.name());
  }
  for (const auto& [key, value] : values) env.set(key + "=" + value);
}

std::vector<std::string> plan_argv(const ContainerSpec& spec, const ImageConfig& image) {
  std::vector<std::string> argv(spec.command().begin(), spec.command().end());
  const bool own_entrypoint = !argv.empty();
  if (!own_entrypoint) argv = image.entrypoint;
  if (clears_entrypoint(spec)) argv.clear();
  if (spec.args_size() > 0) {
    argv.insert(argv.end(), spec.args().begin(), spec.args().end());
  } else if (!own_entrypoint) {
    argv.insert(argv.end(), image.cmd.begin(), image.cmd.end());
  }
  return argv;
}

std::string plan_working_dir(const std::string& spec_dir, const std::string& image_dir) {
  const std::filesystem::path typed = spec_dir.empty() ? image_dir : spec_dir;
  return (std::filesystem::path{"/"} / typed / "").lexically_normal().parent_path().string();
}

}  // namespace

bool clears_entrypoint(const ContainerSpec& spec) { return spec.command_size() == 1 && spec.command(0).empty(); }

Result<ProcessPlan> plan_process(const AssignedTask& task, const ImageConfig& image, const std::string& container_id,
                                 const NodeFacts& node, bool shares_uts) {
  const auto& spec = task.spec().container();
  ProcessPlan plan;
  plan.argv = plan_argv(spec, image);
  if (plan.argv.empty()) return Refusal{Errc::invalid, "no command specified"};
  TaskTemplates templates{task, node};
  const auto hostname = templates.expand(spec.hostname());
  if (!hostname) return hostname.refusal();
  const bool nodes_own = is_on(task, kHostNetwork) || shares_uts;
  plan.hostname = !hostname->empty() ? *hostname : nodes_own ? node.hostname : container_id.substr(0, 12);
  ProcessVariables env;
  env.set(kDefaultPath);
  env.set("HOSTNAME=" + plan.hostname);
  if (spec.tty()) env.set("TERM=xterm");
  for (const auto& entry : image.env) env.set(entry);
  for (const auto& entry : spec.env()) {
    const auto expanded = templates.expand(entry);
    if (!expanded) return expanded.refusal();
    env.set(*expanded);
  }
  add_generic(task, env);
  plan.env = env.take();
  plan.working_dir = plan_working_dir(spec.dir(), image.working_dir);
  plan.user = spec.user().empty() ? image.user : spec.user();
  plan.stop_signal = spec.stop_signal().empty() ? image.stop_signal : spec.stop_signal();
  return plan;
}

void add_home(std::vector<std::string>& env, const std::string& home) {
  std::erase(env, "HOME=");  // runc takes an empty one as missing
  const auto is_home = [](const std::string& each) { return each.starts_with("HOME="); };
  if (std::none_of(env.begin(), env.end(), is_home)) env.push_back("HOME=" + home);
}

void add_missing(const std::vector<std::string>& more, std::vector<std::string>& env) {
  for (const std::string& entry : more) {
    const std::string name = entry.substr(0, entry.find('=') + 1);
    if (std::none_of(env.begin(), env.end(), [&](const std::string& each) { return each.starts_with(name); }))
      env.push_back(entry);
  }
}

int signal_number(const std::string& typed) {
  if (typed.empty()) return SIGTERM;
  if (const auto value = parse_number<int>(typed)) return *value > 0 && *value < NSIG ? *value : 0;
  std::string name = upper_case(typed);
  if (name.starts_with("SIG")) name.erase(0, 3);
  for (int n = 1; n < SIGRTMIN; ++n) {
    const char* abbreviation = ::sigabbrev_np(n);
    if (abbreviation != nullptr && name == abbreviation) return n;
  }
  if (name == "RTMIN") return SIGRTMIN;
  if (name == "RTMAX") return SIGRTMAX;
  if (name.starts_with("RTMIN+")) return SIGRTMIN + std::max(0, std::atoi(name.c_str() + 6));
  if (name.starts_with("RTMAX-")) return SIGRTMAX - std::max(0, std::atoi(name.c_str() + 6));
  return 0;
}

}  // namespace skein
