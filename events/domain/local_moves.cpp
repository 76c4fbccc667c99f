#include "events/domain/local_moves.h"

#include <algorithm>

namespace skein::local_moves {
namespace {

void move_homes(Storage& state, const VolumeMove& move, std::uint64_t index) {
  for (VolumeHome& home : *state.mutable_volumes()) {
    if (home.volume() != move.volume() || home.node_id() != move.from()) continue;
    home.set_node_id(move.to());
    home.set_hostname(move.to_hostname());
    home.set_index(index);
  }
}

}  // namespace

const VolumeMove* find(const Storage& state, const std::string& volume) {
  const auto found = std::ranges::find(state.local_moves(), volume, &VolumeMove::volume);
  return found == state.local_moves().end() ? nullptr : &*found;
}

void evolve(Storage& state, const Event& event, const RecordHead& head) {
  if (event.has_local_move_begun()) {
    VolumeMove& begun = *state.add_local_moves() = event.local_move_begun().move();
    return begun.set_index(head.index);
  }
  const bool ends = event.has_local_move_ended();
  const std::string& volume = ends ? event.local_move_ended().volume() : event.local_move_advanced().volume();
  auto& moves = *state.mutable_local_moves();
  const auto move = std::ranges::find(moves, volume, &VolumeMove::volume);
  if (move == moves.end()) return;
  if (ends) return void(moves.erase(move));
  move->set_phase(event.local_move_advanced().phase());
  if (move->phase() == VolumeMove::CLEANING) move_homes(state, *move, head.index);
}

}  // namespace skein::local_moves
