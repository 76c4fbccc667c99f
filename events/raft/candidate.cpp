// Standing for election: pre-vote (9.6), vote (3.4), and the vote given to others (3.6.1).
#include <string>
#include <utility>

#include "events/base/check.h"
#include "events/raft/quorum.h"
#include "events/raft/raft.h"

namespace skein::raft {

void Raft::campaign() {
  if (role_ != Role::leader && !is_saving_vote()) stand(true, false);
}

// With a known leader the clock must run, so that a peer whose disk hangs notices the loss of that leader.
bool Raft::is_saving_vote() const {
  return leader_.empty() && !hard_.voted_for.empty() && once_vote_is_durable() != Send::at_once;
}

// Pre-vote first, so that a peer cut off from the others does not come back with a higher term and unseat a leader.
// A forced election (3.10) skips it: the leader itself asked.
void Raft::stand(bool pre, bool forced) {
  if (!may_vote() || has_forgotten()) return;
  auto term_votes = role_ == Role::candidate ? votes_ : term_votes_;
  start_term(pre ? hard_.term : next(hard_.term), {});
  if (pre) term_votes_ = std::move(term_votes);
  role_ = pre ? Role::pre_candidate : Role::candidate;
  if (!pre) hard_.voted_for = config_.id;
  for (const std::string& peer : membership_.now().voters()) {
    if (peer == config_.id) continue;
    RaftMessage ask;
    ask.set_term(pre ? next(hard_.term).value() : hard_.term.value());
    RaftVoteRequest& request = *ask.mutable_vote_request();
    request.set_last_index(log_.last().index.value());
    request.set_last_term(log_.last().term.value());
    request.set_pre(pre);
    request.set_forced(forced);
    send(peer, std::move(ask), pre ? Send::at_once : Send::promise);
  }
  // Its own vote counts once it is durable: advance().
  if (pre) count_vote(config_.id, true);
}

void Raft::count_vote(const std::string& peer, bool granted) {
  if (!votes_.emplace(peer, granted).second) return;
  const bool pre = role_ == Role::pre_candidate;
  switch (tally(membership_.now().voters(), votes_)) {
    case Tally::pending:
      return;
    case Tally::won:
      return pre ? stand(false, false) : become_leader();
    case Tally::lost:
      return become_follower(hard_.term, {});
  }
}

// A pre-vote changes neither term, vote nor log, so the election of this term can still be won.
void Raft::count_late_vote(const std::string& peer, bool granted) {
  if (!term_votes_.contains(config_.id)) return;
  term_votes_.emplace(peer, granted);
  if (tally(membership_.now().voters(), term_votes_) != Tally::won) return;
  role_ = Role::candidate;
  become_leader();
}

void Raft::step_vote_reply(const Message& message) {
  const RaftVoteReply& reply = message.head.vote_reply();
  const Role asked = reply.pre() ? Role::pre_candidate : Role::candidate;
  const Term expected = reply.pre() && reply.granted() ? next(hard_.term) : hard_.term;
  // Who has lost records that it acknowledged, and that this peer may not have, would elect a leader without them.
  const LogIndex had = marks_.of(message.from());
  const bool counts = !reply.has_last_index() || LogIndex{reply.last_index()} >= had || commit_ >= had;
  if (message.term() != expected) return;
  if (role_ == asked) return count_vote(message.from(), reply.granted() && counts);
  if (role_ == Role::pre_candidate) count_late_vote(message.from(), reply.granted() && counts);
}

// 4.2.3, 6.4.1: while we hear from a leader, or are one that its quorum supports, nobody needs another.
// The election that the leader asked for (3.10) is a voter's.
bool Raft::protects_leader(const Message& message) const {
  const bool forced = message.head.vote_request().forced() && membership_.now().is_voter(message.from());
  return !forced && !leader_.empty() && election_elapsed_ < config_.election_ticks;
}

bool Raft::would_vote(const Message& message) const {
  if (membership_.now().empty()) return false;  // a newcomer, who may have lost what an earlier vote hung on
  const RaftVoteRequest& request = message.head.vote_request();
  const LogIndex their_last{request.last_index()};
  if (their_last < marks_.of(message.from()) || their_last < marks_.of(config_.id)) return false;
  const bool free = hard_.voted_for.empty() ? leader_.empty() : hard_.voted_for == message.from();
  const bool may = free || (request.pre() && message.term() > hard_.term);
  const LogPosition& last = log_.last();
  const std::pair theirs{Term{request.last_term()}, their_last};
  return may && theirs >= std::pair{last.term, last.index};
}

void Raft::on_vote_request(const Message& message) {
  const bool pre = message.head.vote_request().pre();
  if (pre && is_saving_vote()) return;  // a further candidate would disturb the election that is under way
  const bool granted = would_vote(message);
  RaftMessage head;
  head.mutable_vote_reply()->set_granted(granted);
  head.mutable_vote_reply()->set_pre(pre);
  head.mutable_vote_reply()->set_last_index(log_.last().index.value());
  if (pre) {
    head.set_term(granted ? message.head.term() : hard_.term.value());
    return send(message.from(), std::move(head), Send::at_once);
  }
  if (granted) {
    hard_.voted_for = message.from();
    election_elapsed_ = 0;
  }
  send(message.from(), std::move(head), Send::promise);
}

}  // namespace skein::raft
