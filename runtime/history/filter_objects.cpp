#include "runtime/history/filter_objects.h"

#include <algorithm>

#include "events/views/event_targets.h"
#include "events/views/terms.h"

namespace skein {
namespace {

bool has_id_or_name(const std::string& id, const std::string& name, const FilterValues& values) {
  return std::ranges::any_of(values, [&](const std::string& value) {
    return value == id || value == name || (value.size() >= kIdPrefix && id.starts_with(value));
  });
}

bool drops_versions(const Event& event, bool only_secrets, const FilterValues& values) {
  return std::ranges::any_of(event.contents_dropped().versions(), [&](const ContentsDropped::Version& version) {
    return (version.secret() || !only_secrets) && has_id_or_name(version.file_id(), version.name(), values);
  });
}

}  // namespace

// ---- learning ------------------------------------------------------------------------------------------------------

FilterObjects::FactsPtr FilterObjects::facts_of(const Labels& labels) {
  return std::make_shared<const Facts>(Facts{std::string{stack_in(labels)}, {}});
}

FilterObjects::FactsPtr FilterObjects::facts_of(const ServiceSpec& spec) {
  Facts facts{std::string{stack_in(spec.labels())}, {}};
  for (const FileReference& secret : spec.task().container().secrets())
    facts.secrets.emplace_back(secret.id(), secret.name());
  return std::make_shared<const Facts>(std::move(facts));
}

FilterObjects::Known& FilterObjects::add(Aggregate kind, const std::string& id, const std::string& name,
                                         FactsPtr facts) {
  named_.emplace(name, id);
  return objects_[id] = Known{kind, id, name, false, std::move(facts), nullptr, nullptr, {}};
}

void FilterObjects::seed(const View& view) {
  *this = {};
  for (const AggregateRow& row : aggregate_rows())
    for (const Object& object : view.objects(row.kind)) {
      const ServicePtr service = object.as<Service>();
      Known& added =
          add(row.kind, object.id(), object.name(), service ? facts_of(service->spec()) : facts_of(object.labels()));
      if (!service) continue;
      added.versions[service->spec_version()] = added.now;
      if (service->has_previous_spec())
        added.versions[service->previous_spec_version()] = added.previous = facts_of(service->previous_spec());
    }
  for (const TaskPtr& task : view.tasks()) seed_task(*task, view);
}

void FilterObjects::seed_task(const Task& task, const View& view) {
  const SpecPtr spec = view.spec_of(task);
  if (!objects_.contains(task.service_id()))
    add(Aggregate::service, task.service_id(), spec->spec().name(), facts_of(spec->spec())).removed = true;
  FactsPtr& facts = objects_[task.service_id()].versions[task.spec_version()];
  if (!facts) facts = facts_of(spec->spec());
  tasks_[task.id()] = {task.service_id(), task.node_id(), facts};
}

void FilterObjects::learn(std::uint64_t index, const Event& event) {
  const Aggregate kind = aggregate_of(event);
  if (kind == Aggregate::task) return learn_task(event);
  if (kind == Aggregate::service) return learn_service(index, event);
  if (row_of(kind).has_table()) learn_other(event);
}

// As service::evolve.
void FilterObjects::learn_service(std::uint64_t index, const Event& event) {
  if (event.has_service_created()) {
    const ServiceSpec& spec = event.service_created().spec();
    add(Aggregate::service, event.id(), spec.name(), facts_of(spec));
  }
  const auto found = objects_.find(event.id());
  if (found == objects_.end()) return;
  Known& service = found->second;
  if (event.has_service_updated() || event.has_service_rolled_back()) service.replaced = service.now;
  if (event.has_service_updated()) {
    if (!event.service_updated().keeps_previous()) service.previous = service.now;
    service.now = facts_of(event.service_updated().spec());
  } else if (event.has_service_rolled_back() && service.previous) {
    std::swap(service.now, service.previous);
    if (event.service_rolled_back().automatic()) service.previous = nullptr;
  } else if (event.has_service_removed()) {
    service.removed = true;
    named_.erase({service.name, service.id});
    service.versions.clear();
    return;
  } else if (!event.has_service_created()) {
    return;
  }
  service.versions[index] = service.now;
}

void FilterObjects::learn_task(const Event& event) {
  if (event.has_task_created()) {
    const TaskCreated& created = event.task_created();
    KnownTask& task = tasks_[event.id()] = {created.service_id(), created.node_id(), nullptr};
    if (const Known* service = known(created.service_id())) {
      const auto version = service->versions.find(created.spec_version());
      task.facts = version == service->versions.end() ? service->now : version->second;
    }
  }
  if (event.has_task_assigned()) tasks_[event.id()].node_id = event.task_assigned().node_id();
  if (event.has_task_reaped()) ended_.push_back(event.id());
}

void FilterObjects::learn_other(const Event& event) {
  const Aggregate kind = aggregate_of(event);
  const auto create = [&](const auto& spec) { add(kind, event.id(), spec.name(), facts_of(spec.labels())); };
  if (event.has_network_created()) create(event.network_created().spec());
  if (event.has_secret_created()) create(event.secret_created().spec());
  if (event.has_config_created()) create(event.config_created().spec());
  if (event.has_volume_created()) create(event.volume_created().spec());
  if (event.has_node_joined()) add(kind, event.id(), event.node_joined().description().hostname(), nullptr);
  const auto found = objects_.find(event.id());
  if (found == objects_.end()) return;
  Known& object = found->second;
  if (event.has_node_described()) {
    named_.erase({object.name, object.id});
    object.name = event.node_described().description().hostname();
    named_.emplace(object.name, object.id);
  }
  if (event.has_secret_relabelled()) object.now = facts_of(event.secret_relabelled().labels());
  if (event.has_config_relabelled()) object.now = facts_of(event.config_relabelled().labels());
  if (event.has_volume_updated()) object.now = facts_of(event.volume_updated().spec().labels());
  if (!removes_object(event)) return;
  object.removed = true;
  named_.erase({object.name, object.id});
  if (kind != Aggregate::node) ended_.push_back(event.id());
}

void FilterObjects::end_record() {
  for (const std::string& id : ended_) {
    tasks_.erase(id);
    objects_.erase(id);
  }
  ended_.clear();
}

// ---- questions -----------------------------------------------------------------------------------------------------

bool FilterObjects::is_called(const Known* object, const FilterValues& values) {
  return object != nullptr && has_id_or_name(object->id, object->name, values);
}

const FilterObjects::Known* FilterObjects::known(const std::string& id) const {
  const auto found = objects_.find(id);
  return found == objects_.end() ? nullptr : &found->second;
}

// As View::find.
const FilterObjects::Known* FilterObjects::typed_object(Aggregate kind, std::string_view typed) const {
  const std::string text{typed};
  const auto exists = [kind](const Known* object) {
    return object != nullptr && object->kind == kind && !object->removed;
  };
  if (const Known* exact = known(text); exists(exact)) return exact;
  std::vector<const Known*> found;
  for (auto at = named_.lower_bound({text, std::string{}}); at != named_.end() && at->first == text; ++at)
    if (const Known* object = known(at->second); exists(object) && object->name == text) found.push_back(object);
  if (found.empty())
    for (auto at = objects_.lower_bound(text); at != objects_.end() && at->first.starts_with(text); ++at)
      if (exists(&at->second)) found.push_back(&at->second);
  return found.size() == 1 ? found.front() : nullptr;
}

const FilterObjects::KnownTask* FilterObjects::task_of(const Event& event) const {
  if (aggregate_of(event) != Aggregate::task && !event.has_access_logged() && !event.has_task_failure_described())
    return nullptr;
  const auto found = tasks_.find(event.id());
  return found == tasks_.end() ? nullptr : &found->second;
}

// For an event about a task, that is its service.
const FilterObjects::Known* FilterObjects::object_of(const Event& event) const {
  if (const KnownTask* task = task_of(event)) return known(task->service_id);
  if (!event.has_access_logged()) return known(event.id());
  const AccessTarget target = target_of_access(event);
  return target.kind == Aggregate::unknown ? nullptr : typed_object(target.kind, target.typed);
}

bool FilterObjects::is_of_kind(Aggregate kind, const Event& event, const FilterValues& values) const {
  if (const Known* object = object_of(event)) return object->kind == kind && is_called(object, values);
  if (!event.has_access_logged()) return aggregate_of(event) == kind && has_id_or_name(event.id(), event.id(), values);
  const AccessTarget target = target_of_access(event);
  return target.kind == kind && values.contains(target.typed);
}

bool FilterObjects::is_of_service(const Event& event, const FilterValues& values) const {
  return is_of_kind(Aggregate::service, event, values);
}

bool FilterObjects::is_of_node(const Origin& origin, const Event& event, const FilterValues& values) const {
  const auto is_node = [&](const std::string& id) {
    const Known* node = known(id);
    return node != nullptr && !(node->removed && is_access(event)) ? is_called(node, values)
                                                                   : !id.empty() && has_id_or_name(id, id, values);
  };
  if (is_access(event)) return is_node(origin.node_id()) || is_of_kind(Aggregate::node, event, values);
  if (const KnownTask* task = task_of(event)) return is_node(task->node_id);
  return is_of_kind(Aggregate::node, event, values);
}

bool FilterObjects::is_of_object(const Event& event, const FilterValues& values) const {
  const std::string_view name = name_in(event);
  return is_called(object_of(event), values) || (!name.empty() && values.contains(name)) ||
         (event.has_access_logged() && is_of_service(event, values)) || drops_versions(event, false, values);
}

// A change of a service also concerns what it takes away.
bool FilterObjects::has_facts(const Event& event, const std::function<bool(const Facts&)>& holds) const {
  const auto has = [&](const FactsPtr& facts) { return facts && holds(*facts); };
  if (const KnownTask* task = task_of(event)) return has(task->facts);
  const Known* object = object_of(event);
  if (object == nullptr || object->kind == Aggregate::node) return false;
  const bool replaces = event.has_service_updated() || event.has_service_rolled_back();
  return has(object->now) || (replaces && has(object->replaced));
}

bool FilterObjects::is_of_stack(const Event& event, const FilterValues& values) const {
  return has_facts(event, [&](const Facts& facts) { return !facts.stack.empty() && values.contains(facts.stack); });
}

bool FilterObjects::is_of_secret(const Event& event, const FilterValues& values) const {
  if (is_of_kind(Aggregate::secret, event, values) || drops_versions(event, true, values)) return true;
  const auto is_wanted = [&](const auto& secret) { return has_id_or_name(secret.first, secret.second, values); };
  return has_facts(event, [&](const Facts& facts) { return std::ranges::any_of(facts.secrets, is_wanted); });
}

}  // namespace skein
