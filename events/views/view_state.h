// ViewTables: what a View holds. Private to events/views; view.cpp reads it, fold.cpp writes it.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "events/domain/packed_task_editor.h"
#include "events/proto/state.pb.h"
#include "events/views/aggregate_table.h"
#include "events/views/command_memory.h"
#include "events/views/digest_sum.h"
#include "events/views/image_table.h"
#include "events/views/name_index.h"
#include "events/views/removal_memory.h"
#include "events/views/spec_table.h"
#include "events/views/task_table.h"
#include "events/views/view.h"

namespace skein {

// The objects of one kind.
struct KindTable {
  OfEachTable<AggregateTable> states;  // none, if the kind has no table
  NameIndex names;                     // empty, if its objects have no unique names
};

// Calls visit(AggregateTable<State>&) if the kind has a table.
template <class Kind, class Visit>
void visit_table(Kind& kind, const Visit& visit) {
  std::visit(
      [&](auto& table) {
        if constexpr (requires { table.size(); }) visit(table);
      },
      kind.states);
}

struct ViewTables {
  ViewTables();

  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::int64_t at_ns = 0;
  std::string record_digest;

  std::shared_ptr<Cluster> cluster;
  Singletons singletons;
  std::array<KindTable, kAggregateCount> kinds;  // by Aggregate
  TaskTable tasks;
  SpecTable specs;
  CommandMemory commands;
  RemovalMemory removals;
  PackedTaskEditor task_editor;  // holds only buffers

  // Of the log itself, not covered by the digest.
  std::vector<RaftPeer> managers;
  std::uint32_t log_level = 0;
  std::vector<TimeSetBack> set_back;
  ImageTable images;

  KindTable& of(Aggregate kind) { return kinds.at(static_cast<std::size_t>(kind)); }
  const KindTable& of(Aggregate kind) const { return kinds.at(static_cast<std::size_t>(kind)); }
  // REQUIRES: State is the kind's state message.
  template <class State>
  const AggregateTable<State>& table(Aggregate kind) const {
    return std::get<AggregateTable<State>>(of(kind).states);
  }
  AggregateTable<Node>& nodes() { return std::get<AggregateTable<Node>>(of(Aggregate::node).states); }
  const AggregateTable<Service>& services() const { return table<Service>(Aggregate::service); }

  void split_cluster(Cluster joined) { cluster = std::make_shared<Cluster>(singletons.split(std::move(joined))); }
  void index_names();  // after the tables were filled from a snapshot or from deltas
  DigestSum settle();  // brings all sums up to date and adds them
  void remove_task(TaskTable::Number task);
  void end_record(const RecordHead& head, std::uint64_t record_term);  // the caller sets record_digest
};

// Calls visit(row, AggregateTable<State>&) for each kind that has a table, in the order of Aggregate.
template <class Tables, class Visit>
void each_table(Tables& tables, const Visit& visit) {
  for (const AggregateRow& row : aggregate_rows())
    visit_table(tables.of(row.kind), [&](auto& table) { visit(row, table); });
}

struct View::State : ViewTables {};

}  // namespace skein
