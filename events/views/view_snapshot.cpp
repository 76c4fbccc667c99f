// View: to and from a snapshot.
#include <algorithm>
#include <utility>

#include "events/base/check.h"
#include "events/base/id_map.h"
#include "events/views/encoded_field.h"
#include "events/views/head_fields.h"
#include "events/views/state_fields.h"
#include "events/views/user_changes.h"
#include "events/views/view.h"
#include "events/views/view_state.h"

namespace skein {
namespace {

constexpr std::size_t kTaskHeadMax = 1 + 5;  // tag and length

void read_head(const Snapshot& snapshot, ViewTables& tables) {
  read_head_fields(snapshot, tables);
  for (const ServiceImages& images : snapshot.service_images()) tables.images.restore(images);
  if (snapshot.has_cluster()) tables.split_cluster(snapshot.cluster());
}

void read_aggregates(const Snapshot& snapshot, ViewTables& tables) {
  each_table(tables, [&]<class State>(const AggregateRow& row, AggregateTable<State>& table) {
    each_state_in<State>(snapshot, row, [&](const State& state) { table.add(state.id()) = state; });
  });
  read_user_changes(snapshot, tables);
  tables.index_names();
}

void read_specs_and_tasks(const Snapshot& snapshot, ViewTables& tables) {
  for (const SpecVersion& spec : snapshot.specs()) tables.specs.restore(spec);
  for (const Service& service : snapshot.services()) tables.specs.set_service(service);
  for (const Task& task : snapshot.tasks()) {
    tables.specs.task_born(task);
    tables.tasks.add(task);
    tables.tasks.pack_now_and_then();
  }
  tables.specs.drop_unnamed();
}

}  // namespace

View View::from_snapshot(const Snapshot& snapshot) {
  View view;
  ViewTables& tables = *view.state_;
  read_head(snapshot, tables);
  read_aggregates(snapshot, tables);
  read_specs_and_tasks(snapshot, tables);
  tables.commands.restore(snapshot);
  tables.removals.restore(snapshot.removed_nodes());
  CHECK(snapshot.state_digest().empty() || snapshot.state_digest() == view.state_digest(),
        "the state in the snapshot does not match its digest");
  return view;
}

FrozenView View::frozen() const {
  Snapshot out;
  ViewTables& tables = *state_;
  write_head_fields(tables, out);
  if (tables.cluster) *out.mutable_cluster() = tables.singletons.join(*tables.cluster);
  for (const NodePtr& node : tables.nodes().all()) *out.add_nodes() = *node;
  move_user_changes_aside(out);
  std::vector<FrozenView::Shared> shared;
  each_table(tables, [&](const AggregateRow& row, const auto& table) {
    if (row.kind == Aggregate::node) return;
    const int field = field_of_kind(out, row)->number();
    for (auto& state : table.all()) shared.push_back({field, std::move(state)});
  });
  for (auto& spec : tables.specs.all()) shared.push_back({Snapshot::kSpecsFieldNumber, std::move(spec)});
  tables.commands.write_to(out);
  for (const auto& [id, images] : tables.images.all()) *out.add_service_images() = images;
  out.set_state_digest(state_digest());
  return {std::move(out), std::move(shared), tables.tasks.bytes()};
}

std::string FrozenView::to_bytes() const {
  // With head_of_id(), so that sorting reads few of them.
  std::vector<std::pair<std::uint64_t, std::string_view>> tasks;
  std::string out = rest_.SerializeAsString();
  for (const auto& [field, state] : shared_) append_field(field, *state, out);
  std::size_t size = out.size();
  for (const TaskBytes& some : tasks_) {
    const char* at = some.bytes.data();
    for (const std::uint32_t bytes : some.sizes) {
      tasks.emplace_back(head_of_id(packed_id(at)), std::string_view{at, bytes});
      at += bytes;
    }
    size += some.bytes.size() + kTaskHeadMax * some.sizes.size();
  }
  std::ranges::sort(tasks, [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first < b.first : packed_id(a.second.data()) < packed_id(b.second.data());
  });
  out.reserve(size);
  for (const auto& [head, task] : tasks) append_field(Snapshot::kTasksFieldNumber, task, out);
  return out;
}

Snapshot View::to_snapshot() const {
  Snapshot snapshot;
  CHECK(snapshot.ParseFromString(frozen().to_bytes()));
  return snapshot;
}

}  // namespace skein
