// --force-new-cluster and restored backups make a second cluster (epoch.h). The new cluster tells the managers that it
// excludes, and these stop taking part in the old one.
#include <algorithm>
#include <string>
#include <utility>

#include "events/base/epoch.h"
#include "events/raft/conflict.h"
#include "events/raft/raft.h"

namespace skein::raft {

Result<LogIndex> Raft::epoch_began() const {
  // A restore without an epoch begins anew, too: the record that opens its term names the members.
  if (role_ == Role::leader && term_start_ > LogIndex{1} && membership_.index() == term_start_) return term_start_;
  if (epoch_of(term()) == 0) return LogIndex{};
  const auto before = last_not_newer_than(log_, log_.last().index, Term{epoch_of(term()) << kEpochShift});
  if (!before && before.refusal().code == Errc::not_found) return LogIndex{};  // old records are being dropped
  if (!before) return before.refusal();
  return before->index != LogIndex{} && before->term == Term{} ? LogIndex{} : next(before->index);
}

// False: the message belongs to another epoch, or announces one, and needs no further handling.
Result<bool> Raft::is_of_this_epoch(const Message& message) {
  const RaftMessage& head = message.head;
  if (head.has_replaced()) {
    if (auto taken = on_replaced(message); !taken) return taken.refusal();
    return false;
  }
  if (head.has_replaced_seen()) notices_.note_confirmed(message.from());
  if (head.has_replaced_seen()) return false;
  if (replaced_in() != Term{}) return answer_replaced(message.from()), false;
  if (head.has_read_request() || head.has_read_reply()) return true;  // these have no term
  if (epoch_of(message.term()) < epoch_of(term())) return answer_replaced(message.from()), false;
  if (epoch_of(message.term()) > epoch_of(term()) && !is_newcomer()) return take_no_part(message.term()), false;
  return true;
}

Result<void> Raft::on_replaced(const Message& message) {
  const std::uint64_t theirs = epoch_of(message.term());
  if (theirs < epoch_of(std::max(term(), replaced_in()))) return {};
  if (theirs == epoch_of(term()) && !is_newcomer()) {
    if (!is_rival(message.head.replaced())) return {};
    return Refusal{Errc::conflict,
                   "raft: two clusters were created with --force-new-cluster, on this manager and on manager " +
                       message.from() + "; run it again on the manager that you want to keep"};
  }
  const auto& managers = message.head.replaced().managers();
  new_managers_ = {managers.begin(), managers.end()};
  if (!is_newcomer()) take_no_part(message.term());
  RaftMessage reply;
  reply.mutable_replaced_seen();
  send(message.from(), std::move(reply), Send::promise);
  return {};
}

// A rival shares no manager with this cluster. Otherwise this peer has joined or left it since the message was sent.
bool Raft::is_rival(const RaftReplaced& theirs) const {
  const auto is_known = [this](const RaftPeer& manager) { return membership_.now().has(manager.id()); };
  return role_ == Role::leader && !theirs.managers().empty() && std::ranges::none_of(theirs.managers(), is_known);
}

// The log is kept: it may contain records that the new cluster does not have.
void Raft::take_no_part(Term replaced_in) {
  if (epoch_of(replaced_in) <= epoch_of(succession_.replaced_in())) return;
  become_follower(hard_.term, {});
  succession_.replace(replaced_in);
}

// Tells others about the new epoch only after one of its records is committed: then no crash can undo the epoch.
bool Raft::may_tell() const {
  if (replaced_in() != Term{}) return has_peers(outbox_.durable);
  if (!succession_.left_anybody()) return false;
  const auto committed = log_.term_at(commit_);
  return committed && epoch_of(*committed) == epoch_of(term());
}

void Raft::tell_replaced(const std::string& peer) {
  const bool replaced = replaced_in() != Term{};
  RaftMessage head;
  head.set_term((replaced ? replaced_in() : term()).value());
  for (const RaftPeer& manager : replaced ? new_managers_ : membership_.now().peers())
    *head.mutable_replaced()->add_managers() = manager;
  head.mutable_replaced();
  send(peer, std::move(head), Send::at_once);
}

// Answers at increasing intervals, because a manager may ask again and again.
void Raft::answer_replaced(const std::string& peer) {
  if (may_tell() && notices_.take_answer(peer)) tell_replaced(peer);
}

// Tells them without being asked, too, because they may not know the address of any manager of this cluster.
void Raft::tell_left_behind() {
  if (!may_tell() || !notices_.take_round()) return;
  for (const RaftPeer& peer : left_behind())
    if (!notices_.has_confirmed(peer.id())) tell_replaced(peer.id());
}

}  // namespace skein::raft
