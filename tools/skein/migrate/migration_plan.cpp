#include "tools/skein/migrate/migration_plan.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/migration_table.h"
#include "tools/skein/migrate/plan_parts.h"

namespace skein::cli {
namespace {

using State = MigrationStep::State;

bool fits(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
}

// "app:1@sha256:..." stands for the repository and the digest, "app" for "app:latest".
std::string image_name(const std::string& typed) {
  const std::size_t digest = typed.find('@'), colon = typed.find(':', typed.rfind('/') + 1);
  if (typed.starts_with("sha256:")) return typed;
  if (digest != std::string::npos) return typed.substr(0, std::min(colon, digest)) + typed.substr(digest);
  return colon == std::string::npos ? typed + ":latest" : typed;
}

bool is_needed(const MigrationStep& step, const ObjectName& need) {
  const std::string name = need.kind == ObjectKind::image ? image_name(need.name) : need.name;
  return step.kind == need.kind &&
         (step.name == name || std::ranges::find(step.other_names, name) != step.other_names.end());
}

class Choosing {
 public:
  Choosing(MigrationSteps& steps, const MigrationChoice& choice) : steps_{steps}, choice_{choice} {}

  Result<void> run() {
    chosen_.assign(steps_.size(), false);
    for (std::size_t i = 0; i < steps_.size(); ++i)
      if (choice_.names.empty() && !steps_[i].if_needed && is_asked(steps_[i])) choose(i);
    for (const std::string& name : choice_.names)
      if (!choose_named(name)) return Refusal{Errc::invalid, "the old engine has nothing with the name " + name};
    drop_others();
    return {};
  }

 private:
  bool is_asked(const MigrationStep& step) const { return choice_.kinds.empty() || choice_.kinds.contains(step.kind); }

  bool choose_named(const std::string& pattern) {
    bool found = false;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      const MigrationStep& step = steps_[i];
      const auto fits_it = [&](const std::string& name) { return fits(pattern, name); };
      const bool is_named = fits_it(step.name) || std::ranges::any_of(step.other_names, fits_it) ||
                            (step.kind == ObjectKind::image && fits_it(step.name.substr(0, step.name.rfind(':'))));
      found = found || is_named;
      if (is_named && is_asked(step)) choose(i);
      if (is_named && !is_asked(step)) choose_needs_of(step);  // --only volumes SERVICE
    }
    return found;
  }

  void choose(std::size_t index) {
    if (chosen_[index]) return;
    chosen_[index] = true;
    if (steps_[index].state != State::wanted && steps_[index].state != State::there) return;
    choose_needs_of(steps_[index]);
  }

  void choose_needs_of(const MigrationStep& step) {
    for (const ObjectName& need : step.needs)
      for (std::size_t i = 0; i < steps_.size(); ++i)
        if (is_needed(steps_[i], need) && is_asked(steps_[i])) choose(i);
  }

  // Keeps steps with a note, so that the user learns that an image here has the name of an older one there.
  void drop_others() {
    MigrationSteps kept;
    for (std::size_t i = 0; i < steps_.size(); ++i) {
      const bool told = choice_.names.empty() && is_asked(steps_[i]) && !steps_[i].note.empty();
      if (!chosen_[i] && !told) continue;
      if (!chosen_[i] && steps_[i].state == State::wanted) steps_[i].state = State::left_out;
      kept.push_back(std::move(steps_[i]));
    }
    steps_ = std::move(kept);
  }

  MigrationSteps& steps_;
  const MigrationChoice& choice_;
  std::vector<bool> chosen_;
};

// By kind, then by name. Containers keep their order, oldest first, because they may need older ones.
bool comes_before(const MigrationStep& a, const MigrationStep& b) {
  if (a.kind != b.kind || a.kind == ObjectKind::container) return a.kind < b.kind;
  if (a.kind == ObjectKind::network && a.needs.empty() != b.needs.empty()) return a.needs.empty();  // --config-from
  return natural_less(a.name, b.name);
}

void refuse_for_cluster(MigrationSteps& steps) {
  for (MigrationStep& step : steps) {
    if (!step.of_cluster || step.state != State::wanted) continue;
    step.state = State::impossible;
    step.lacks_manager = true;
    step.note = "this node is no manager of a cluster: skein swarm init, or repeat this on a manager";
  }
}

std::set<std::string> uncopied_volumes(const MigrationChoice& choice, const MigrationSteps& steps) {
  std::set<std::string> names;
  if (choice.kinds.empty() || choice.kinds.contains(ObjectKind::volume)) return names;
  for (const MigrationStep& step : steps)
    if (step.kind == ObjectKind::volume && step.state != State::there) names.insert(step.name);
  return names;
}

void note_unused_files(const MigrationChoice& choice, MigrationSteps& steps) {
  for (MigrationStep& step : steps)
    if (step.kind == ObjectKind::secret && step.state == State::there && choice.given_secrets.contains(step.name))
      step.note = "the one here is kept: --secret is not used";
}

// Adds a note to each service whose tag refers to a newer image on this node.
void note_newer_images(MigrationSteps& steps) {
  for (MigrationStep& step : steps) {
    if (step.kind != ObjectKind::service || step.state != State::wanted || !step.note.empty()) continue;
    for (const ObjectName& need : step.needs) {
      const auto is_older = [tag = image_name(need.name)](const MigrationStep& image) {
        return std::ranges::count(image.newer_here, tag) > 0;
      };
      if (need.kind == ObjectKind::image && std::ranges::any_of(steps, is_older))
        step.note = "runs the newer " + image_name(need.name) + " that is here";
    }
  }
}

}  // namespace

void hold_back_if_lacking(MigrationStep& step, const std::vector<MigrationStep>& steps) {
  if (step.state != State::wanted) return;
  for (const MigrationStep& other : steps) {
    if (other.state != State::impossible || other.lacks_manager) continue;  // the cluster may have that one
    if (std::ranges::none_of(step.needs, [&](const ObjectName& need) { return is_needed(other, need); })) continue;
    step.state = State::impossible;
    step.note = fmt::format("needs the {} {}, which is not possible", kind_name(other.kind), other.name);
    return;
  }
}

Result<std::vector<MigrationStep>> plan_migration(const EngineListing& from, const EngineListing& to,
                                                  const MigrationChoice& choice) {
  const BothEngines engines{from, to};
  MigrationSteps steps;
  plan_images(engines, steps);
  plan_volumes(engines, steps);
  plan_networks(engines, steps);
  plan_node_labels(engines, steps);
  plan_files(engines, ObjectKind::config, steps);
  plan_files(engines, ObjectKind::secret, steps);
  plan_containers(engines, choice, steps);
  plan_services(engines, choice.start, steps);
  plan_service_data(engines, choice, steps);
  if (!choice.keeps_traefik) plan_routes(engines, choice, steps);
  note_unused_files(choice, steps);
  note_newer_images(steps);
  std::ranges::stable_sort(steps, comes_before);
  const std::set<std::string> uncopied = uncopied_volumes(choice, steps);
  if (auto chosen = Choosing{steps, choice}.run(); !chosen) return chosen.refusal();
  if (!to.is_manager) refuse_for_cluster(steps);
  refuse_without_data(uncopied, choice, steps);
  return steps;
}

}  // namespace skein::cli
