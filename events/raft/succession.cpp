#include "events/raft/succession.h"

#include <algorithm>
#include <utility>

namespace skein::raft {

Succession Succession::parse(const std::string& membership) {
  RaftMembershipState state;
  CHECK(state.ParseFromString(membership), "the hard state's membership cannot be read");
  Succession known;
  known.left_behind_ = {state.left_behind().begin(), state.left_behind().end()};
  known.replaced_in_ = Term{state.replaced_in_term()};
  known.serialize();
  return known;
}

void Succession::serialize() {
  RaftMembershipState state;
  for (const RaftPeer& peer : left_behind_) *state.add_left_behind() = peer;
  state.set_replaced_in_term(replaced_in_.value());
  bytes_ = state.SerializeAsString();
}

std::vector<RaftPeer> Succession::left_behind(const Membership& peers) const {
  std::vector<RaftPeer> left = left_behind_;
  std::erase_if(left, [&](const RaftPeer& peer) { return peers.has(peer.id()); });
  return left;
}

void Succession::leave_behind(std::vector<RaftPeer> peers) {
  left_behind_ = std::move(peers);
  serialize();
}

void Succession::replace(Term in) {
  replaced_in_ = std::max(replaced_in_, in);
  serialize();
}

}  // namespace skein::raft
