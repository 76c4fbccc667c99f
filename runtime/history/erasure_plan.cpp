#include "runtime/history/erasure_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "events/domain/erased_values.h"
#include "events/domain/erasure.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"
#include "events/domain/value_fields.h"
#include "events/store/log_level.h"
#include "runtime/history/erasure_accesses.h"
#include "runtime/history/erasure_targets.h"

namespace skein {
namespace {

constexpr int kErasureListMax = 100;  // names or tasks in a report

using NamedValues = std::set<std::pair<std::string, std::string>>;

NamedValues named_values_of(ServiceSpec spec, ValueEdition edition = ValueEdition::by_field) {
  NamedValues values;
  const auto add = [&](const ValueLocation& place) { values.emplace(place.name, place.text.substr(place.from)); };
  visit_values(spec, add, edition);
  return values;
}

template <class Texts>
void list_some(const Texts& texts, google::protobuf::RepeatedPtrField<std::string>& list) {
  for (const std::string& text : texts)
    if (!text.empty() && list.size() < kErasureListMax) *list.Add() = text;
}

// The leader then raises the log's level, if it has not done so yet.
bool can_erase_by_field(const View& view) {
  const auto is_new = [&view](const RaftPeer& manager) {
    const NodePtr node = view.node(manager.id());
    return node && readable_level(node->description()) >= kValuesByFieldLevel;
  };
  return view.log_level() >= kValuesByFieldLevel || std::ranges::all_of(view.managers(), is_new);
}

bool is_rolling_out(const Service& service) {
  const UpdateStatus::State state = service.update_status().state();
  return state != UpdateStatus::NONE && state != UpdateStatus::COMPLETED && state != UpdateStatus::ROLLBACK_COMPLETED;
}

// The plan for one service. It is given the state at the log's beginning, and then the service's events in order.
class ServiceErasurePlan {
 public:
  ServiceErasurePlan(const std::string& id, ErasureTarget target, const View& now)
      : target_{std::move(target)},
        service_{now.service(id)},
        tasks_{now.tasks_of_service(id)},
        has_level_{can_erase_by_field(now)} {
    for (const NodePtr& node : now.nodes()) all_nodes_.insert(node->id());
    report_.set_service_id(id);
    report_.set_removed(!service_);
    if (service_) current_values_ = named_values_of(service_->spec());
  }

  void begin_with(const SpecVersion& spec, const ServicePtr& service) {
    add_spec(spec.spec(), spec.version(), nullptr);
    if (service && service->spec_version() == spec.version()) current_ = spec.version();
    if (service && service->previous_spec_version() == spec.version()) previous_ = spec.version();
  }

  // Tasks whose records were dropped may have run on any node.
  void begin_with(const std::vector<TaskPtr>& tasks) {
    nodes_ = all_nodes_;
    has_new_output_ = true;
    for (const TaskPtr& task : tasks) {
      if (!is_chosen(task->id())) continue;
      accessed_.insert(task->id());
      if (task->status().error_is_erasable() && !has_erased_error(task->status())) error_tasks_.insert(task->id());
    }
  }

  // Follows the versions as service::evolve does.
  void follow(const Record& record, const Event& event) {
    const std::uint64_t index = record.index();
    if (event.has_service_created() || event.has_service_updated()) {
      add_spec(event.has_service_created() ? event.service_created().spec() : event.service_updated().spec(), index,
               &record);
      if (!event.service_updated().keeps_previous()) previous_ = current_;
      current_ = index;
    } else if (event.has_service_rolled_back()) {
      std::swap(current_, previous_);
      last_update_ = index;
      if (const auto origin = specs_.find(current_); origin != specs_.end()) origin->second.versions.push_back(index);
    }
    const ValuesErased& erased = event.values_erased();
    if (erased.output().all_output()) has_new_output_ = false;
    for (const std::string& task : erased.error_tasks()) error_tasks_.erase(task);
  }

  void follow_task(const Record& record, const Event& event) {
    if (!is_chosen(event.id())) return;
    if (event.has_task_assigned()) accessed_.insert(event.id());
    if (all_nodes_.contains(event.task_assigned().node_id())) nodes_.insert(event.task_assigned().node_id());
    has_new_output_ |= event.has_task_observed();
    const bool is_error = has_value_in_error(event.task_observed().status());
    if (!is_error && !(event.has_task_failure_described() && has_values(event))) return;
    if (is_error ? !event.task_observed().status().error_is_erasable() : !is_erased(record) && !can_be_erased(record))
      return count_not_hidden(record.index());
    erased_tasks_.insert(event.id());
    if (is_error) failed_starts_.insert(event.id());
    if (is_erased(record) && !target_.specs) report_.set_erased_before(report_.erased_before() + 1);  // else: of specs
    if (is_erased(record)) return;
    if (!can_be_erased(record)) return count_not_hidden(record.index());
    if (is_error) error_tasks_.insert(event.id());
    task_records_[record.index()] = event.id();
    is_error ? report_.set_errors(report_.errors() + 1) : report_.set_outputs(report_.outputs() + 1);
  }

  // Names and ids under which accesses to the chosen service or tasks are logged.
  void add_accessed(std::set<std::string>& objects) const {
    if (target_.all_output && !target_.specs) return;
    objects.insert(accessed_.begin(), accessed_.end());
    if (target_.specs) objects.insert({report_.service_id(), report_.name()});
  }

  bool was_updated_after(std::uint64_t index) const { return target_.specs && last_update_ > index; }

  void finish(ErasurePlan& plan) {
    if (target_.specs)
      for (const auto& [index, spec] : specs_) plan_spec(index, spec);
    plan_task_records();
    plan_output(plan.report);
    plan_tasks();
    list_some(erased_names_, *report_.mutable_erased_names());
    if (target_.specs) list_some(names_in(current_values_), *report_.mutable_current_names());
    for (EraseValues& command : commands_) {
      ValuesErased& erased = *command.mutable_erased();
      std::sort(erased.mutable_records()->begin(), erased.mutable_records()->end());
      std::sort(erased.mutable_versions()->begin(), erased.mutable_versions()->end());
      std::sort(erased.mutable_error_tasks()->begin(), erased.mutable_error_tasks()->end());
      if (has_level_ && !command.tasks().empty()) *erased.mutable_output()->mutable_removed_tasks() = command.tasks();
      if (erased.has_output()) erased.mutable_output()->mutable_nodes()->Assign(nodes_.begin(), nodes_.end());
      if (service_ && !erased.versions().empty()) command.set_spec_version(service_->spec_version());
      plan.commands.push_back(std::move(command));
    }
    *plan.report.add_services() = std::move(report_);
  }

 private:
  // A spec as a record has set it, or as the log's beginning has it.
  struct SetSpec {
    enum class Kind : unsigned char { without_values, erased, current, not_hidden, in_record, in_state };
    Kind kind;
    std::vector<std::uint64_t> versions;  // its own, and those of rollbacks to it
    std::set<std::string> names;          // of the values that the current spec does not have
    ValueEdition edition;
    bool keeps_some;  // it has such values that its edition does not erase
  };

  bool is_chosen(const std::string& task) const { return target_.all_output || target_.tasks.contains(task); }

  static std::set<std::string> names_in(const NamedValues& values) {
    std::set<std::string> names;
    for (const auto& [name, value] : values) names.insert(name);
    return names;
  }

  void add_spec(const ServiceSpec& spec, std::uint64_t version, const Record* record) {
    using enum SetSpec::Kind;
    report_.set_name(spec.name());
    last_update_ = std::max(last_update_, version);
    if (!target_.specs) return;
    const auto newest = has_level_ ? ValueEdition::by_field : ValueEdition::first;
    const ValueEdition edition = record != nullptr && record->has_hidden() ? edition_of(*record) : newest;
    NamedValues values = named_values_of(spec, edition), others = named_values_of(spec);
    const bool is_empty = others.empty();
    const bool was_erased = has_erased_values(spec) || (record != nullptr && is_erased(*record));
    if (has_erased_values(spec)) values.clear();
    std::erase_if(others, [&](const auto& value) { return values.contains(value) || current_values_.contains(value); });
    std::erase_if(values, [this](const auto& value) { return current_values_.contains(value); });
    SetSpec::Kind kind = record == nullptr ? in_state : can_be_erased(*record) ? in_record : not_hidden;
    if (values.empty()) kind = is_empty || !others.empty() ? without_values : current;
    if (was_erased) kind = erased;
    specs_[version] = {kind, {version}, names_in(values), edition, !others.empty()};
  }

  void count_not_hidden(std::uint64_t index) {
    report_.set_not_hidden(report_.not_hidden() + 1);
    report_.set_last_not_hidden(std::max(report_.last_not_hidden(), index));
  }

  bool is_in_use(const SetSpec& spec) {
    std::vector<std::string> running;
    for (const TaskPtr& task : tasks_)
      if (!is_terminal(task->status().state()) && std::ranges::binary_search(spec.versions, task->spec_version()))
        running.push_back(task->id());
    list_some(running, *report_.mutable_running_tasks());
    return !running.empty();
  }

  void plan_spec(std::uint64_t index, const SetSpec& spec) {
    using enum SetSpec::Kind;
    if (spec.keeps_some || spec.kind == not_hidden) count_not_hidden(index);
    if (spec.kind == without_values || spec.kind == not_hidden) return;
    if (spec.kind == current) return report_.set_current(report_.current() + 1);
    if (spec.kind != erased && is_in_use(spec)) return report_.set_in_use(report_.in_use() + 1);
    erased_versions_.insert(spec.versions.begin(), spec.versions.end());
    if (spec.kind == erased) return report_.set_erased_before(report_.erased_before() + 1);
    if (!commands_.empty() && ValueEdition{commands_.back().erased().edition()} != spec.edition) add_command();
    ValuesErased& erasure = *command_with_room().mutable_erased();
    erasure.set_edition(std::to_underlying(spec.edition));
    erasure.mutable_versions()->Add(spec.versions.begin(), spec.versions.end());
    if (spec.kind == in_record) erasure.add_records(index);
    spec.kind == in_record ? report_.set_specs(report_.specs() + 1)
                           : report_.set_stored_specs(report_.stored_specs() + 1);
    erased_names_.insert(spec.names.begin(), spec.names.end());
    if (service_ && std::ranges::binary_search(spec.versions, service_->previous_spec_version()))
      report_.set_ends_rollback(true);
  }

  // A task is named with the record of its error, so that no manager has the one without the other.
  void plan_task_records() {
    std::set<std::string> without_record = error_tasks_;
    for (const auto& [index, task] : task_records_) {
      ValuesErased& erasure = *command_with_room().mutable_erased();
      erasure.add_records(index);
      if (without_record.erase(task) > 0) erasure.add_error_tasks(task);
    }
    for (const std::string& task : without_record) command_with_room().mutable_erased()->add_error_tasks(task);
    report_.set_errors(report_.errors() + without_record.size());
  }

  void plan_output(EraseReport& report) {
    const auto may_write = [this](const TaskPtr& task) { return is_chosen(task->id()) && may_hold_resources(*task); };
    if (nodes_.empty() || (!has_new_output_ && std::ranges::none_of(tasks_, may_write))) return;
    if (!has_level_) return report.set_lacks_level(true);
    OutputErasure& order = *command_with_room().mutable_erased()->mutable_output();
    order.set_all_output(target_.all_output);
    order.mutable_tasks()->Assign(target_.tasks.begin(), target_.tasks.end());
    report_.set_on_nodes(true);
  }

  // The orchestrator reads the newest task of a slot, and those of a roll-out, of a job's run and of counted restarts.
  bool is_needed(const Task& task, bool is_newest) const {
    if (!is_terminal(task.status().state())) return true;
    if (!service_) return false;
    if (service::is_job(service_->spec())) return task.job_iteration() == service_->job_status().iteration();
    const bool is_counted =
        service_->spec().task().restart().max_attempts() > 0 && !erased_versions_.contains(task.spec_version());
    return is_newest || is_counted || is_runnable_desired(task.desired()) || is_rolling_out(*service_);
  }

  // A task's container has its variables and the error of its start, and goes with the task.
  void plan_tasks() {
    const auto slot_of = [](const Task& task) {
      return std::pair{task.slot(), task.slot() == 0 ? task.node_id() : ""};
    };
    std::map<std::pair<std::uint64_t, std::string>, std::int64_t> newest;
    for (const TaskPtr& task : tasks_) newest[slot_of(*task)] = std::max(newest[slot_of(*task)], task->created_at_ns());
    const bool erases =
        has_level_ || !commands_.empty() || report_.erased_before() > 0;  // else the log may not have that level
    std::vector<std::string> kept;
    for (const TaskPtr& task : tasks_) {
      const bool has_values = erased_versions_.contains(task->spec_version()) ||
                              (failed_starts_.contains(task->id()) && task->status().has_container());
      if (!has_values && !erased_tasks_.contains(task->id()) && !target_.tasks.contains(task->id())) continue;
      if (!erases || is_needed(*task, task->created_at_ns() == newest[slot_of(*task)])) {
        if (has_values) kept.push_back(task->id());
      } else {
        command_with_room().add_tasks(task->id());
        report_.set_removed_tasks(report_.removed_tasks() + 1);
      }
    }
    list_some(kept, *report_.mutable_kept_tasks());
  }

  EraseValues& command_with_room() {
    const auto entries = [](const EraseValues& command) {
      return command.erased().records_size() + command.erased().versions_size() + command.erased().error_tasks_size() +
             command.tasks_size();
    };
    return !commands_.empty() && entries(commands_.back()) < erasure::kEntriesAtOnce ? commands_.back() : add_command();
  }

  EraseValues& add_command() {
    EraseValues& command = commands_.emplace_back();
    command.set_service_id(report_.service_id());
    command.mutable_erased()->set_service(report_.name());
    return command;
  }

  ErasureTarget target_;
  ServicePtr service_;  // null: it is removed
  std::vector<TaskPtr> tasks_;
  bool has_level_;
  std::set<std::string> all_nodes_, nodes_;  // ids; the latter may have output of the chosen tasks
  bool has_new_output_ = false;              // since all of it was last erased
  NamedValues current_values_;
  std::map<std::uint64_t, SetSpec> specs_;    // by their first version
  std::uint64_t current_ = 0, previous_ = 0;  // in specs_
  std::uint64_t last_update_ = 0;
  std::map<std::uint64_t, std::string> task_records_;  // with output or an error; the ids of their tasks
  std::set<std::uint64_t> erased_versions_;
  std::set<std::string> erased_tasks_, error_tasks_, failed_starts_, accessed_;  // ids of tasks
  std::set<std::string> erased_names_;
  std::vector<EraseValues> commands_;
  ServiceErasure report_;
};

using ServiceErasurePlans = std::map<std::string, ServiceErasurePlan>;

Result<void> follow_for_erasure(const ErasureSource& source, ServiceErasurePlans& plans) {
  std::unordered_map<std::string, ServiceErasurePlan*> of_task;
  Result<void> begun = source.read_beginning([&](const View& view) {
    for (const SpecPtr& spec : view.specs())
      if (const auto plan = plans.find(spec->service_id()); plan != plans.end())
        plan->second.begin_with(*spec, view.service(spec->service_id()));
    for (auto& [id, plan] : plans) {
      const std::vector<TaskPtr> tasks = view.tasks_of_service(id);
      plan.begin_with(tasks);
      for (const TaskPtr& task : tasks) of_task[task->id()] = &plan;
    }
  });
  if (!begun) return begun;
  TermQuery query(1);
  for (const auto& [id, plan] : plans) query.front().push_back(term_of("service", id));
  return source.each_record(query, [&](const Record& record) {
    for (const Event& event : record.events()) {
      const auto plan = plans.find(event.has_task_created() ? event.task_created().service_id() : event.id());
      if (plan != plans.end() && event.has_task_created()) of_task[event.id()] = &plan->second;
      if (plan != plans.end()) plan->second.follow(record, event);
      if (event.has_task_reaped()) of_task.erase(event.id());
      if (const auto task = of_task.find(event.id()); task != of_task.end()) task->second->follow_task(record, event);
    }
  });
}

void report_erasing_managers(Gateway& gateway, EraseReport& report) {
  const std::vector<ManagerSeen> seen = gateway.managers();
  report.clear_managers();
  report.clear_nodes();
  gateway.read([&](const View& view) {
    report.set_last_erasure(erasure::last_of(view.erasures()));
    std::set<std::string> ids{gateway.node_id()};
    for (const RaftPeer& peer : view.managers()) ids.insert(peer.id());
    for (const std::string& id : ids) {
      ManagerErasure& manager = *report.add_managers();
      manager.set_node_id(id);
      if (const NodePtr node = view.node(id)) manager.set_hostname(node->description().hostname());
      manager.set_finished(erasure::finished_on(view.erasures(), id));
      const auto voter = std::ranges::find(seen, id, &ManagerSeen::node_id);
      manager.set_reachable(voter == seen.end() || voter->reachable);
    }
    ids.clear();
    for (const OutputErasure& order : view.erasures().outputs()) ids.insert(order.nodes().begin(), order.nodes().end());
    for (const std::string& id : ids) {
      const NodePtr node = view.node(id);
      if (!node) continue;
      ManagerErasure& behind = *report.add_nodes();
      behind.set_node_id(id);
      behind.set_hostname(node->description().hostname());
      behind.set_reachable(node->status().state() == NodeStatus::READY &&
                           readable_level(node->description()) >= kValuesByFieldLevel);
    }
  });
}

}  // namespace

Result<ErasurePlan> plan_erasure(Gateway& gateway, const EraseRequest& request, const std::function<bool()>& gone) {
  if (Result<void> fresh = gateway.barrier(); !fresh) return fresh.refusal();
  ErasureSource source{gateway, gone, gateway.first_index(), {}};
  gateway.read([&source](const View& view) { source.last = view.index(); });
  const Result<ErasureTargets> targets = find_erasure_targets(source, request);
  if (!targets) return targets.refusal();
  ServiceErasurePlans services;
  gateway.read([&](const View& view) {
    source.last = std::max(source.last, view.index());
    for (const auto& [id, target] : *targets) services.try_emplace(id, id, target, view);
  });
  if (auto read = services.empty() ? Result<void>{} : follow_for_erasure(source, services); !read)
    return read.refusal();
  ErasurePlan plan;
  plan.report.set_index(source.last.value());
  std::set<std::string> accessed{request.accesses().begin(), request.accesses().end()};
  for (auto& [id, service] : services) {
    service.add_accessed(accessed);
    service.finish(plan);
    if (request.planned_at() != 0 && service.was_updated_after(request.planned_at()))
      return Refusal{Errc::conflict, "service " + plan.report.services().rbegin()->name() +
                                         " was changed after the plan was made; nothing was erased"};
  }
  auto& reports = *plan.report.mutable_services();
  std::stable_sort(reports.begin(), reports.end(), [](const auto& a, const auto& b) { return a.name() < b.name(); });
  accessed.erase("");
  if (auto read = accessed.empty() ? Result<void>{}
                                   : plan_access_erasure(source, accessed,
                                                         {request.accesses().begin(), request.accesses().end()}, plan);
      !read)
    return read.refusal();
  report_erasing_managers(gateway, plan.report);
  return plan;
}

Result<EraseReport> log_erasure(Gateway& gateway, const EraseRequest& request, const Caller& caller,
                                const std::function<bool()>& gone, const AdmitErasure& admit) {
  Result<ErasurePlan> plan = plan_erasure(gateway, request, gone);
  if (!plan) return plan.refusal();
  for (const EraseValues& erase : plan->commands)
    if (const Result<void> may = admit ? admit(erase.service_id()) : Result<void>{}; !may) return may.refusal();
  for (EraseValues& erase : plan->commands) {
    Command command;
    *command.mutable_erase_values() = std::move(erase);
    const Outcome outcome = gateway.submit(std::move(command), caller);
    const char* part = plan->report.logged().empty() ? "" : "only a part is erased: ";
    if (outcome.code() != 0) return Refusal{static_cast<Errc>(outcome.code()), part + outcome.text()};
    plan->report.add_logged(outcome.index());
  }
  report_erasing_managers(gateway, plan->report);
  return std::move(plan->report);
}

}  // namespace skein
