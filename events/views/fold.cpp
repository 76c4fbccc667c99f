#include "events/views/fold.h"

#include <algorithm>
#include <utility>

#include "events/base/check.h"
#include "events/domain/cluster.h"
#include "events/domain/erased_values.h"
#include "events/domain/task.h"

namespace skein {

namespace {

std::optional<Record> as_folded(const Record& record, const Upcasters& upcasters) {
  std::optional<Record> lifted = upcasters.lift(record);
  return is_erased(record) ? with_erased_specs(lifted ? *lifted : record) : std::move(lifted);
}

}  // namespace

Fold::Fold(ViewTables& tables, const Record& record, const Upcasters& upcasters)
    : tables_{tables},
      lifted_{as_folded(record, upcasters)},
      record_{lifted_ ? *lifted_ : record},
      head_{record.index(), record.at_ns()} {
  CHECK(record.index() == tables.index + 1, "records must be folded one after the other");
}

std::vector<Change> Fold::run() {
  changes_.reserve(static_cast<std::size_t>(record_.events_size()));
  fold_all_but_tasks();
  for (const Event& event : record_.events()) {
    if (aggregate_of(event) == Aggregate::task) fold_task_with_change(event);
  }
  for (const TaskTable::Number task : marked_) tables_.tasks.mark(task) = TaskTable::kNone;
  finish();
  return std::move(changes_);
}

void Fold::run_without_changes() {
  fold_all_but_tasks();
  for (const Event& event : record_.events()) {
    if (aggregate_of(event) == Aggregate::task) fold_task(event, tables_.tasks.find(event.id()));
  }
  finish();
}

void Fold::fold_all_but_tasks() {
  for (const Event& event : record_.events()) {
    const Aggregate kind = owner_of(event);
    if (kind != Aggregate::task) fold(kind, event);
  }
}

void Fold::finish() {
  tables_.commands.note(record_);
  tables_.end_record(head_, record_.term());
  tables_.record_digest = record_.digest();
}

void Fold::fold(Aggregate kind, const Event& event) {
  switch (kind) {
    case Aggregate::cluster:
      return fold_cluster(event);
    case Aggregate::node:
      return fold_node(event);
    case Aggregate::service:
      return fold_service(event);
    case Aggregate::log:
      return fold_log(event);
    case Aggregate::unknown:
      CHECK(event.body_case() == Event::BODY_NOT_SET, "the event's number has no row in events/views/aggregates.cpp");
      CHECK(event.ignorable(), "event of a kind that this version does not support");
      return;
    default:
      if (event.has_values_erased()) fold_erasure(event);
      return row_of(kind).is_singleton() ? fold_singleton(kind, event) : fold_object(kind, event);
  }
}

// The change of this aggregate, which is not a task; a new one at the end if it has none yet.
Change& Fold::change_of(Aggregate kind, const std::string& id) {
  const auto [at, is_new] = places_.try_emplace(id + static_cast<char>(kind), changes_.size());
  if (is_new) changes_.push_back(Change{kind, id, false, {}});
  return changes_[at->second];
}

// What the log says of itself changes no aggregate; a step of the clock does.
void Fold::fold_log(const Event& event) {
  if (event.has_clock_stepped()) fold_clock_step(event.clock_stepped());
  if (event.has_log_level_raised()) tables_.log_level = event.log_level_raised().level();
  if (event.has_membership_changed())
    tables_.managers = {event.membership_changed().peers().begin(), event.membership_changed().peers().end()};
  if (const ServicePtr service = event.has_image_ran() ? tables_.services().get(event.id()) : nullptr) {
    tables_.images.note(event, head_.index, tables_.specs);
    change_of(Aggregate::service, event.id()).state = service;  // unchanged, but stored states have its images with it
  }
}

// The service and the tasks keep their revisions: nothing that a user has set changes.
void Fold::fold_erasure(const Event& event) {
  const ValuesErased& erased = event.values_erased();
  tables_.specs.erase_values(event.id(), erased, head_.index);
  for (const std::string& id : erased.error_tasks()) {
    const TaskTable::Number task = tables_.tasks.find(id);
    if (task == TaskTable::kNone) continue;
    erase_error(*tables_.tasks.edit(task).mutable_status());
    tables_.tasks.edited(task);
  }
  auto& services = std::get<AggregateTable<Service>>(tables_.of(Aggregate::service).states);
  if (!services.contains(event.id())) return;
  Service& service = services.edit(event.id());
  if (service.has_previous_spec() && std::ranges::binary_search(erased.versions(), service.previous_spec_version()))
    erase_values(*service.mutable_previous_spec(), head_.index, ValueEdition{erased.edition()});
  change_of(Aggregate::service, event.id()).state = services.get(event.id());
}

void Fold::fold_cluster(const Event& event) {
  const bool founds = !tables_.cluster;
  if (founds) {
    if (!creates_object(event)) return;
    tables_.cluster = std::make_shared<Cluster>();
  }
  Change& change = change_of(Aggregate::cluster, event.id());
  change.state = std::monostate{};
  cluster::evolve(copy_on_write(tables_.cluster), event, head_);
  tables_.removals.issued_for(tables_.cluster->spec().node_cert_expiry_ns());
  change.state = ClusterPtr{tables_.cluster};
  if (founds) split_cluster(*tables_.cluster);  // the singletons get its id
}

void Fold::split_cluster(Cluster joined) {
  tables_.split_cluster(std::move(joined));
  const std::string& id = tables_.cluster->id();
  change_of(Aggregate::cluster, id).state = ClusterPtr{tables_.cluster};
  for (const AggregateRow& row : singleton_rows())
    if (row.host == Aggregate::cluster) change_of(row.kind, id).state = tables_.singletons.of(row.kind);
}

void Fold::fold_singleton(Aggregate kind, const Event& event) {
  const bool is_of_cluster = row_of(kind).host == Aggregate::cluster;
  if (is_of_cluster && !tables_.cluster) return;
  Change& change = change_of(kind, is_of_cluster ? tables_.cluster->id() : std::string{});
  change.state = std::monostate{};  // let go, so that the state can change in place
  visit_singleton(row_of(kind),
                  [&]<class State>(Evolve<State> evolve) { evolve(tables_.singletons.edit<State>(), event, head_); });
  change.state = tables_.singletons.of(kind);
}

template <class State>
void Fold::fold_in(AggregateTable<State>& table, const AggregateRow& row, const Event& event) {
  const bool creates = event.body_case() == row.created_by;
  if (!creates && !table.contains(event.id())) return;
  Change& change = change_of(row.kind, event.id());
  change.state = std::monostate{};  // let go, so that the state can change in place
  change.removed = event.body_case() == row.removed_by;
  if (change.removed) {
    change.state = table.remove(event.id());
    return;
  }
  State& state = creates ? table.add(event.id()) : table.edit(event.id());
  std::get<Evolve<State>>(row.evolve)(state, event, head_);
  change.state = table.get(event.id());
}

void Fold::fold_object(Aggregate kind, const Event& event) {
  const AggregateRow& row = row_of(kind);
  NameIndex& names = tables_.of(kind).names;
  visit_table(tables_.of(kind), [&](auto& table) {
    if (!row.is_named()) return fold_in(table, row, event);
    if (const auto before = table.get(event.id())) names.drop(object_name(*before), event.id());
    fold_in(table, row, event);
    if (const auto after = table.get(event.id())) names.put(object_name(*after), event.id());
  });
}

void Fold::fold_node(const Event& event) {
  const Erasures& erasures = *tables_.singletons.get<Erasures>();
  if (event.has_node_removed() ? !erasures.finished().empty() || !erasures.outputs().empty()
                               : event.has_node_described() && !erasures.outputs().empty())
    fold_singleton(Aggregate::erasures, event);
  if (event.has_node_removed() && tables_.nodes().contains(event.id()))
    tables_.removals.note(event.id(), record_.at_ns());
  fold_object(Aggregate::node, event);
}

void Fold::fold_service(const Event& event) {
  const bool was_there = tables_.services().contains(event.id());
  fold_object(Aggregate::service, event);
  if (const ServicePtr after = tables_.services().get(event.id())) {
    tables_.specs.set_service(*after);
  } else if (was_there) {
    tables_.specs.service_gone(event.id());
    tables_.images.service_gone(event.id());
  }
}

TaskTable::Number Fold::fold_task(const Event& event, TaskTable::Number number) {
  if (event.has_task_created()) {
    CHECK(number == TaskTable::kNone, "task was created twice");
    Task task;
    task::evolve(task, event, head_);
    tables_.specs.task_born(task);
    return tables_.tasks.add(std::move(task));
  }
  if (number == TaskTable::kNone) return number;
  if (event.has_task_reaped()) {
    tables_.remove_task(number);
    return TaskTable::kNone;
  }
  task::evolve(tables_.tasks.edit(number), event, head_);
  tables_.tasks.edited(number);
  return number;
}

void Fold::fold_task_with_change(const Event& event) {
  TaskTable::Number number = tables_.tasks.find(event.id());
  if (event.has_task_created()) number = fold_task(event, number);
  if (number == TaskTable::kNone) return;
  if (tables_.tasks.mark(number) == TaskTable::kNone) {
    tables_.tasks.mark(number) = static_cast<std::uint32_t>(changes_.size());
    marked_.push_back(number);
    changes_.push_back(Change{Aggregate::task, event.id(), false, {}});
  }
  Change& change = changes_[tables_.tasks.mark(number)];
  change.state = std::monostate{};  // let go, so that the state can change in place
  change.removed = event.has_task_reaped();
  if (change.removed) change.state = tables_.tasks.get(number);
  if (!event.has_task_created()) fold_task(event, number);
  if (!change.removed) change.state = tables_.tasks.get(number);
}

}  // namespace skein
