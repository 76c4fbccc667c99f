// The parts of a View that are in no table of aggregates. A Snapshot and a StateDelta both have all of them, under the
// same names. Private to events/views.
#pragma once
#include "events/views/view_state.h"

namespace skein {

template <class Stored>
void write_head_fields(const ViewTables& tables, Stored& out) {
  out.set_index(tables.index);
  out.set_term(tables.term);
  out.set_at_ns(tables.at_ns);
  out.set_record_digest(tables.record_digest);
  *out.mutable_removed_nodes() = tables.removals.all();
  for (const RaftPeer& manager : tables.managers) *out.add_managers() = manager;
  out.set_log_level(tables.log_level);
  for (const TimeSetBack& each : tables.set_back) *out.add_set_back() = each;
  tables.singletons.write_to(out);
}

// Without the removed nodes, which the caller restores.
template <class Stored>
void read_head_fields(const Stored& stored, ViewTables& tables) {
  tables.index = stored.index();
  tables.term = stored.term();
  tables.at_ns = stored.at_ns();
  tables.record_digest = stored.record_digest();
  tables.managers = {stored.managers().begin(), stored.managers().end()};
  tables.log_level = stored.log_level();
  tables.set_back = {stored.set_back().begin(), stored.set_back().end()};
  tables.singletons.read_from(stored);
}

}  // namespace skein
