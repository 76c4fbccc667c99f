// View: conversion to and from deltas.
#include <algorithm>
#include <cstring>
#include <unordered_map>
#include <utility>

#include "events/base/check.h"
#include "events/proto/history.pb.h"
#include "events/views/changed_ids.h"
#include "events/views/encoded_field.h"
#include "events/views/head_fields.h"
#include "events/views/number_index.h"
#include "events/views/state_fields.h"
#include "events/views/view.h"
#include "events/views/view_state.h"

namespace skein {
namespace {

template <class State>
void write_changed(const AggregateRow& row, const AggregateTable<State>& table, const ChangedIds& changed,
                   StateDelta& out, std::string& states) {
  const int field = field_of_kind(out, row)->number();
  for (const std::string& id : changed.of(row.kind)) {
    if (const auto state = table.get(id))
      append_field(field, *state, states);
    else
      out.add_removed(id);
  }
}

void write_task(const TaskTable& tasks, TaskTable::Number task, StateDelta& out) {
  const std::size_t before = out.tasks().size();
  tasks.append_bytes(task, *out.mutable_tasks());
  out.add_task_sizes(static_cast<std::uint32_t>(out.tasks().size() - before));
}

void write_changed_tasks(const TaskTable& tasks, const ChangedIds::Ids& changed, StateDelta& out) {
  const std::vector<std::string_view> ids{changed.begin(), changed.end()};
  for (std::size_t at = 0; at < ids.size(); ++at) {
    if (at % TaskTable::kPrefetched == 0) tasks.prefetch(std::span{ids}.subspan(at));
    if (const TaskTable::Number task = tasks.find(ids[at]); task != TaskTable::kNone)
      write_task(tasks, task, out);
    else
      out.add_removed(std::string{ids[at]});
  }
}

// Tasks are most of a whole state, so they are copied only once. The order by service keeps equal values together.
std::string with_all_tasks(StateDelta& head, std::string_view states, const TaskTable& table) {
  const std::vector<TaskTable::Number> tasks = table.all_by_service();
  std::size_t task_bytes = 0;
  table.each_of(tasks, [&](TaskTable::Number task) {
    const std::size_t size = table.size_of(task);
    head.add_task_sizes(static_cast<std::uint32_t>(size));
    task_bytes += size;
  });
  std::string out = head.SerializeAsString();
  out += states;
  append_field_head(StateDelta::kTasksFieldNumber, task_bytes, out);
  out.reserve(out.size() + task_bytes);
  table.each_of(tasks, [&](TaskTable::Number task) { table.append_bytes(task, out); });
  return out;
}

// A set of ids, which it does not copy.
class MetIds {
 public:
  void reserve(std::size_t ids) {
    ids_.reserve(ids);
    numbers_.reserve(ids);
  }
  bool add(std::string_view id) {  // false: it is in already
    const std::uint32_t hash = hash_of(id);
    if (numbers_.find(hash, [&](std::uint32_t number) { return ids_[number] == id; }) != NumberIndex::kNone)
      return false;
    numbers_.insert(static_cast<std::uint32_t>(ids_.size()), hash);
    ids_.push_back(id);
    return true;
  }

 private:
  // Ids are random text, so their first characters are enough, when they are mixed.
  static std::uint32_t hash_of(std::string_view id) {
    std::uint64_t head = 0;
    std::memcpy(&head, id.data(), std::min(sizeof head, id.size()));
    return static_cast<std::uint32_t>((head * 0x9E3779B97F4A7C15ULL) >> 32);
  }

  std::vector<std::string_view> ids_;
  NumberIndex numbers_;
};

// Assembles the tables of a View from deltas, newest first: the first state found for an aggregate is its current one.
class Assembly {
 public:
  explicit Assembly(ViewTables& tables) : tables_{tables} {}

  void reserve_for(std::span<const StateDelta> deltas) {
    std::size_t ids = 0;
    for (const StateDelta& delta : deltas) ids += static_cast<std::size_t>(delta.task_sizes_size());
    met_.reserve(ids);
    tables_.tasks.reserve(static_cast<std::size_t>(deltas.back().task_sizes_size()));
  }

  void take_head(const StateDelta& newest) {
    read_head_fields(newest, tables_);
    tables_.removals.restore(newest.removed_nodes());
  }

  void take(const StateDelta& delta) {
    if (!tables_.cluster && delta.has_cluster()) tables_.split_cluster(delta.cluster());
    each_table(tables_, [&](const AggregateRow& row, auto& table) { take_states(delta, row, table); });
    for (const ServiceImages& images : delta.service_images())
      if (tables_.services().contains(images.service_id())) tables_.images.restore(images);
    for (const SpecVersion& spec : delta.specs()) specs_.try_emplace({spec.service_id(), spec.version()}, &spec);
    take_tasks(delta);
    for (const std::string& id : delta.removed()) met_.add(id);
  }

  void finish() {
    tables_.index_names();
    for (const ServicePtr& service : tables_.services().all()) {
      restore_spec(service->id(), service->spec_version());
      restore_spec(service->id(), service->previous_spec_version());
      tables_.specs.set_service(*service);
    }
    for (const auto& [version, tasks] : born_with_) {
      restore_spec(version.first, version.second);
      tables_.specs.tasks_born(version.first, version.second, tasks);
    }
    tables_.specs.drop_unnamed();
  }

 private:
  using Version = std::pair<std::string_view, std::uint64_t>;  // of a service's spec
  struct VersionHash {
    std::size_t operator()(const Version& version) const { return StringHash{}(version.first) ^ version.second; }
  };

  template <class State>
  void take_states(const StateDelta& delta, const AggregateRow& row, AggregateTable<State>& table) {
    each_state_in<State>(delta, row, [&](const State& state) {
      if (met_.add(state.id())) table.add(state.id()) = state;
    });
  }

  void take_tasks(const StateDelta& delta) {
    std::string_view rest = delta.tasks();
    for (const std::uint32_t size : delta.task_sizes()) {
      const std::string_view task = rest.substr(0, size);
      if (met_.add(packed_id(task.data()))) take_task(task);
      rest.remove_prefix(size);
    }
  }

  void take_task(std::string_view bytes) {
    const auto keys = packed_task_keys(bytes);
    CHECK(keys, "a stored state has invalid tasks");
    tables_.tasks.add_packed(bytes, *keys);
    if (!keys->service_id.empty()) count_task_of({keys->service_id, keys->spec_version});
  }

  void count_task_of(const Version& version) {
    const auto [place, is_new] = places_.try_emplace(version, born_with_.size());
    if (is_new) born_with_.emplace_back(version, 0);
    ++born_with_[place->second].second;
  }

  void restore_spec(std::string_view service_id, std::uint64_t version) {
    const auto at = specs_.find({service_id, version});
    if (at == specs_.end()) return;
    tables_.specs.restore(*at->second);
    specs_.erase(at);
  }

  ViewTables& tables_;
  MetIds met_;                                                // ids whose state is known
  std::vector<std::pair<Version, std::uint64_t>> born_with_;  // number of tasks created with each version
  // For look-up only.
  std::unordered_map<Version, const SpecVersion*, VersionHash> specs_;
  std::unordered_map<Version, std::size_t, VersionHash> places_;  // in born_with_
};

}  // namespace

std::string View::changes_of(const ChangedIds& changed) const {
  StateDelta out;
  std::string states;
  const ViewTables& tables = *state_;
  write_head_fields(tables, out);
  if (tables.cluster && !changed.of(Aggregate::cluster).empty())
    *out.mutable_cluster() = tables.singletons.join(*tables.cluster);
  each_table(tables,
             [&](const AggregateRow& row, const auto& table) { write_changed(row, table, changed, out, states); });
  for (const std::string& id : changed.of(Aggregate::service))
    for (const SpecPtr& spec : tables.specs.of_service(id)) append_field(StateDelta::kSpecsFieldNumber, *spec, states);
  for (const std::string& id : changed.of(Aggregate::service))
    if (const ServiceImages* images = tables.images.find(id)) *out.add_service_images() = *images;
  write_changed_tasks(tables.tasks, changed.of(Aggregate::task), out);
  return out.SerializeAsString() + states;
}

std::string View::whole_state() const {
  StateDelta out;
  std::string states;
  const ViewTables& tables = *state_;
  write_head_fields(tables, out);
  out.set_whole(true);
  if (tables.cluster) *out.mutable_cluster() = tables.singletons.join(*tables.cluster);
  each_table(tables, [&](const AggregateRow& row, const auto& table) {
    const int field = field_of_kind(out, row)->number();
    for (const auto& state : table.all()) append_field(field, *state, states);
  });
  for (const SpecPtr& spec : tables.specs.all()) append_field(StateDelta::kSpecsFieldNumber, *spec, states);
  for (const auto& [id, images] : tables.images.all()) *out.add_service_images() = images;
  return with_all_tasks(out, states, tables.tasks);
}

View View::from_deltas(std::span<const StateDelta> newest_first) {
  CHECK(!newest_first.empty() && newest_first.back().whole());
  View view;
  Assembly assembly{*view.state_};
  assembly.reserve_for(newest_first);
  assembly.take_head(newest_first.front());
  for (const StateDelta& delta : newest_first) assembly.take(delta);
  assembly.finish();
  return view;
}

}  // namespace skein
