#include "events/views/user_changes.h"

#include <algorithm>
#include <utility>

#include "events/views/state_digest.h"

namespace skein {
namespace {

template <class State>
DigestSum digest_without_user_revision(DigestKind kind, State state) {
  state.clear_user_revision();
  return DigestSum::of(kind, state);
}

template <class State>
void move_aside(State& state, Snapshot& snapshot) {
  UserChange& change = *snapshot.add_user_changes();
  change.set_id(state.id());
  change.set_index(state.user_revision());
  state.clear_user_revision();
}

std::uint64_t user_revision(const Snapshot& snapshot, const std::string& id, std::uint64_t otherwise) {
  const auto& all = snapshot.user_changes();
  const auto at = std::lower_bound(all.begin(), all.end(), id, [](const UserChange& change, const std::string& wanted) {
    return change.id() < wanted;
  });
  return at == all.end() || at->id() != id ? otherwise : at->index();
}

}  // namespace

DigestSum state_digest(DigestKind kind, const Node& state) { return digest_without_user_revision(kind, state); }
DigestSum state_digest(DigestKind kind, Cluster state) { return digest_without_user_revision(kind, std::move(state)); }

void move_user_changes_aside(Snapshot& snapshot) {
  for (Node& node : *snapshot.mutable_nodes()) move_aside(node, snapshot);
  if (snapshot.has_cluster()) move_aside(*snapshot.mutable_cluster(), snapshot);
  std::sort(snapshot.mutable_user_changes()->begin(), snapshot.mutable_user_changes()->end(),
            [](const UserChange& a, const UserChange& b) { return a.id() < b.id(); });
}

void read_user_changes(const Snapshot& snapshot, ViewTables& tables) {
  for (const Node& node : snapshot.nodes())
    tables.nodes().edit(node.id()).set_user_revision(user_revision(snapshot, node.id(), node.revision()));
  if (tables.cluster)
    tables.cluster->set_user_revision(user_revision(snapshot, tables.cluster->id(), tables.cluster->revision()));
}

}  // namespace skein
