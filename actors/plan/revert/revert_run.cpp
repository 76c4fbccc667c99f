#include "actors/plan/revert/revert_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "actors/plan/network/outdated_users.h"
#include "actors/plan/revert/revert_check.h"
#include "actors/plan/revert/revert_state.h"
#include "actors/plan/service/roll_out.h"
#include "actors/plan/service/slots.h"
#include "events/domain/file_versions.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

const RevertStep& step_at(const RevertSteps& steps, std::size_t position) {
  return steps.steps(static_cast<int>(position));
}

// A step that had nothing to change has no record; it is done if a later one is.
std::size_t count_done(const View& view, const RevertSteps& steps, std::optional<std::size_t> known) {
  const auto all = static_cast<std::size_t>(steps.steps_size());
  const auto is_logged = [&](std::size_t at) { return view.remembered(step_at(steps, at).command().id()) != nullptr; };
  std::size_t done = known.value_or(all);
  while (!known && done > 0 && !is_logged(done - 1)) --done;
  while (done < all && is_logged(done)) ++done;
  return done;
}

bool refers_to(const ServiceSpec& spec, const std::string& id) {
  bool found = std::ranges::any_of(service::networks(spec), [&](const auto& each) { return each.target() == id; });
  file_versions::each_reference(spec, [&](const FileReference& each, bool) { found = found || each.id() == id; });
  return found;
}

bool uses_object(const View& view, const Task& task, const std::string& id) {
  const auto is_it = [&](const TaskNetwork& network) { return network.network_id() == id; };
  return std::ranges::any_of(task.networks(), is_it) || refers_to(view.spec_of(task)->spec(), id);
}

// Nobody will report the end of a task whose node is down.
bool may_still_run(const View& view, const Task& task) {
  const FindNode find_node = [&view](std::string_view id) -> const Node* { return view.node(id).get(); };
  return may_hold_resources(task) && home_of(task, find_node) != Home::lost;
}

// Empty if the rollout will replace it without a user's help.
std::string why_task_stays(const View& view, const Service& service, const Task& task) {
  const std::string& name = service.spec().name();
  if (!wanted(task)) return {};
  if (is_paused(service)) return "the update of service " + name + " is paused";
  const NodePtr node = view.node(task.node_id());
  if (!service.spec().has_global() || !node || node->spec().availability() != NodeSpec::PAUSE) return {};
  return "an old task of service " + name + " uses it on node " + node->description().hostname() + ", which is paused";
}

std::optional<RevertMove> wait_for_tasks(const View& view, const RevertSteps& steps, std::size_t done) {
  const RevertStep& step = step_at(steps, done);
  const Command& command = step.command();
  const bool removes = command.has_remove_network() || command.has_remove_secret() || command.has_remove_config();
  const auto wait_for = [&](const Task& task) {
    const ServicePtr service = view.service(task.service_id());
    if (const std::string why = service ? why_task_stays(view, *service, task) : ""; !why.empty())
      return RevertMove{RevertMove::Kind::end, done, {}, step_failure(steps, done, why)};
    const std::string name = view.spec_of(task)->spec().name();
    return RevertMove{RevertMove::Kind::wait, done, {}, "the old tasks of service " + name + " to stop"};
  };
  for (const std::string& id : step.awaited_services()) {
    const ServicePtr service = view.service(id);
    if (service && refers_to(service->spec(), step.object_id())) continue;  // rolled back; the command says so
    for (const TaskPtr& task : view.tasks_of_service(id)) {
      if (!may_still_run(view, *task) || (removes && !uses_object(view, *task, step.object_id()))) continue;
      return wait_for(*task);
    }
  }
  if (command.has_remove_network())
    if (const auto ids = outdated_users_of_network(view, step.object_id()); !ids.empty())
      return wait_for(*view.task(ids.front()));
  return std::nullopt;
}

template <class Ptr>
std::string id_or_empty(const Ptr& object) {
  return object ? object->id() : std::string{};
}

void set_ids_from(const View& view, ServiceSpec& spec) {
  set_ids(spec, [&view](const ObjectName& object) {
    if (object.first == Aggregate::network) return id_or_empty(view.network_named(object.second));
    return id_or_empty(object.first == Aggregate::secret ? view.secret_named(object.second)
                                                         : view.config_named(object.second));
  });
}

RevertStep with_object_id(const View& view, RevertStep step) {
  if (step.object_id() != kCreatedEarlier) return step;
  const bool secret = step.command().has_restore_secret();
  const FilePtr file = secret ? view.secret_named(step.name()) : view.config_named(step.name());
  if (!file) return step;
  step.set_object_id(file->id());
  secret ? step.mutable_command()->mutable_restore_secret()->set_secret_id(file->id())
         : step.mutable_command()->mutable_restore_config()->set_config_id(file->id());
  return step;
}

// The object's revision; nullopt if it is not as planned.
template <class Ptr>
std::optional<std::uint64_t> revision_if_unchanged(const Ptr& object, const RevertStep& step) {
  if (!object || (!step.expected().empty() && step.expected() != spec_hash(object->spec()))) return std::nullopt;
  return object->revision();
}

std::optional<std::uint64_t> expected_revision(const View& view, const RevertStep& step) {
  const std::string& id = step.object_id();
  if (id.empty()) return 0;
  switch (aggregate_of(step.command())) {
    case Aggregate::service:
      return revision_if_unchanged(view.service(id), step);
    case Aggregate::secret:
      return revision_if_unchanged(view.secret(id), step);
    case Aggregate::config:
      return revision_if_unchanged(view.config(id), step);
    case Aggregate::node:
      return revision_if_unchanged(view.node(id), step);
    default:
      return 0;
  }
}

// A secret or config of the step's service that another command has replaced since the revert began, as "secret NAME".
// The step would take the service back to the content before. Empty: there is none.
std::string replaced_file(const View& view, const RevertSteps& steps, const Command& command) {
  const ServiceSpec& spec =
      command.has_create_service() ? command.create_service().spec() : command.update_service().spec();
  std::string replaced;
  file_versions::each_reference(spec, [&](const FileReference& reference, bool secret) {
    const Aggregate kind = secret ? Aggregate::secret : Aggregate::config;
    const FilePtr file = secret ? view.secret_named(reference.name()) : view.config_named(reference.name());
    if (!file || file->versions().since_index() <= view.cluster()->revert().index()) return;
    const auto is_its_step = [&](const RevertStep& step) {
      return step.name() == reference.name() && aggregate_of(step.command()) == kind;
    };
    if (std::ranges::none_of(steps.steps(), is_its_step))
      replaced = fmt::format("{} {}", aggregate_name(kind), reference.name());
  });
  return replaced;
}

Command completed(const View& view, Command command, std::uint64_t revision) {
  if (command.has_create_service()) set_ids_from(view, *command.mutable_create_service()->mutable_spec());
  if (command.has_update_service()) {
    set_ids_from(view, *command.mutable_update_service()->mutable_spec());
    command.mutable_update_service()->set_expected_revision(revision);
  }
  if (command.has_remove_service()) command.mutable_remove_service()->set_expected_revision(revision);
  if (command.has_relabel_secret()) command.mutable_relabel_secret()->set_expected_revision(revision);
  if (command.has_relabel_config()) command.mutable_relabel_config()->set_expected_revision(revision);
  if (command.has_update_node()) command.mutable_update_node()->set_expected_revision(revision);
  return command;
}

}  // namespace

RevertMove next_revert_move(const View& view, const RevertSteps& steps, std::optional<std::size_t> done) {
  const std::size_t position = count_done(view, steps, done);
  if (position == static_cast<std::size_t>(steps.steps_size())) return {RevertMove::Kind::end, position};
  if (std::optional<RevertMove> wait = wait_for_tasks(view, steps, position)) return *std::move(wait);
  const RevertStep step = with_object_id(view, step_at(steps, position));
  const std::optional<std::uint64_t> revision = expected_revision(view, step);
  if (!revision)
    return {
        RevertMove::Kind::end, position, {}, step_failure(steps, position, "it has changed since the revert began")};
  if (const std::string file = view.cluster()->has_revert() ? replaced_file(view, steps, step.command()) : "";
      !file.empty())
    return {RevertMove::Kind::end,
            position,
            {},
            step_failure(steps, position, file + " has changed since the revert began")};
  return {RevertMove::Kind::submit, position, completed(view, step.command(), *revision)};
}

std::string step_failure(const RevertSteps& steps, std::size_t position, const std::string& why) {
  return fmt::format("step {} of {} ({}) was not done: {}", position + 1, steps.steps_size(),
                     step_text(step_at(steps, position)), why);
}

}  // namespace skein::plan
