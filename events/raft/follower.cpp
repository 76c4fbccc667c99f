// Following: appends (3.5), heartbeats, the election clock. Candidates step here too: a leader's word makes them
// followers.
#include <algorithm>
#include <string>
#include <utility>

#include "events/base/check.h"
#include "events/raft/conflict.h"
#include "events/raft/raft.h"
#include "events/store/chain.h"
#include "events/store/event_kinds.h"

namespace skein::raft {
namespace {

constexpr unsigned kSlowElectionFactorMax = 20;

Result<void> payloads_match(const RaftAppendRequest& request) {
  for (const Payload& payload : request.payloads()) {
    if (payload.digest() != payload_digest(payload.salt(), payload.data()))
      return Refusal{Errc::fault, "raft: a payload from a peer does not match its digest"};
  }
  return {};
}

}  // namespace

void Raft::tick_follower() {
  // Allows for two flushes on each voter: one that is in progress, and that of its vote.
  if (role_ == Role::candidate && is_saving_vote())
    election_timeout_ = std::min(election_timeout_ + 2, kSlowElectionFactorMax * config_.election_ticks);
  if (is_saving_vote() || ++election_elapsed_ < election_timeout_) return;
  if (may_vote()) return stand(true, false);
  leader_.clear();
  reset_clock();
}

void Raft::report_gone(const std::string& peer) {
  if (role_ == Role::follower && leader_ == peer) leader_.clear();
}

// A peer that this log does not have may lead: it may have been taken in since. But nothing that only a peer without a
// seat can say ends this process; a peer with one that breaks the rules does.
Result<void> Raft::may_lead(const Message& message) const {
  const RaftMessage& head = message.head;
  const bool second = !leader_.empty() && leader_ != message.from();
  const bool beyond = head.has_heartbeat() && LogIndex{head.heartbeat().commit()} > log_.last().index;
  if ((!second && !beyond) || membership_.now().empty()) return {};
  if (!membership_.now().has(message.from()))
    return Refusal{Errc::forbidden, "raft: the sender is not a manager of this swarm"};
  CHECK(!second, "two leaders in one term");
  return {};
}

Result<void> Raft::step_follower(Message& message) {
  const RaftMessage& head = message.head;
  if (head.has_append_request() || head.has_heartbeat()) {
    if (auto leads = may_lead(message); !leads) return leads;
    if (role_ != Role::follower) become_follower(message.term(), message.from());
    leader_ = message.from();
    election_elapsed_ = 0;
  }
  switch (head.body_case()) {
    case RaftMessage::kAppendRequest:
      return on_append(message);
    case RaftMessage::kHeartbeat:
      on_heartbeat(message);
      break;
    case RaftMessage::kVoteReply:
      step_vote_reply(message);
      break;
    case RaftMessage::kTimeoutNow:
      if (leader_.empty() || leader_ == message.from()) stand(false, true);
      break;
    case RaftMessage::kReadReply:
      outbox_.reads.push_back({head.read_reply().context(), LogIndex{head.read_reply().index()}});
      break;
    default:
      break;  // answers to a leader that we are no longer; a read request that missed the leader
  }
  return {};
}

// The leader never says more than what this log was known to have. What is missing of that is asked for again, as the
// next append may be long in coming. An older copy of the disk may have other records up to that index, which
// were never committed.
void Raft::on_heartbeat(const Message& message) {
  const LogIndex commit{message.head.heartbeat().commit()};
  const bool newcomer = membership_.now().empty();  // who may have had more once
  marks_.take(message.head.heartbeat());
  if (!newcomer) marks_.note(config_.id, commit);
  const bool matches = log_.last().term == term() || commit <= std::max(commit_, matched_);
  if (newcomer || (matches && !has_forgotten())) follow_commit(std::min(commit, log_.last().index));
  if (!newcomer && (!matches || commit > log_.last().index)) {
    Message missing = message;
    // The hint is to be below the leader's match index.
    missing.head.mutable_append_request()->set_prev_index((commit > log_.last().index ? commit : prev(commit)).value());
    missing.head.mutable_append_request()->set_prev_term(term().value());
    refuse_append(missing);
  }
  RaftMessage reply;
  reply.mutable_heartbeat_reply()->set_round(message.head.heartbeat().round());
  send(message.from(), std::move(reply), once_vote_is_durable());
}

Result<void> Raft::on_append(Message& message) {
  const RaftAppendRequest& request = message.head.append_request();
  const LogIndex before{request.prev_index()};
  if (log_.last().index == LogIndex{} && membership_.now().empty()) membership_.begin_after(before);
  if (before < commit_) {  // an old message, or a leader with another history
    const auto same = shares_history(log_, commit_, message);
    if (same && *same) accept_append(message, commit_);  // acknowledges only records that it has
    if (same && !*same) trouble_ = another_history(next(before));
    if (!same) note_fault(same.refusal());
    return {};
  }
  auto term = log_.term_at(before);
  if (!term || *term != Term{request.prev_term()}) {
    if (!term) note_fault(term.refusal());
    refuse_append(message);
    return {};
  }
  if (auto taken = take_records(message); !taken) return outbox_.fault ? Result<void>{} : taken;
  trouble_.clear();
  const LogIndex matched{before.value() + message.records.size()};
  matched_ = std::max(matched_, matched);
  for (Payload& payload : *message.head.mutable_append_request()->mutable_payloads())
    outbox_.payloads.push_back(std::move(payload));
  follow_commit(std::min(LogIndex{request.commit()}, matched));
  accept_append(message, matched);
  return {};
}

void Raft::accept_append(const Message& message, LogIndex matched) {
  if (message.head.append_request().news()) return;
  RaftMessage reply;
  reply.mutable_append_reply()->set_accepted(true);
  reply.mutable_append_reply()->set_index(matched.value());
  send(message.from(), std::move(reply), Send::promise);
}

// Says where the logs may still meet (paper 5.3, fast back-up): no record of ours after that has a term the leader's
// could have there.
void Raft::refuse_append(const Message& message) {
  const RaftAppendRequest& request = message.head.append_request();
  const LogIndex from = std::min(LogIndex{request.prev_index()}, log_.last().index);
  auto hint = last_not_newer_than(log_, from, Term{request.prev_term()});
  if (!hint) return note_fault(hint.refusal());
  RaftMessage reply;
  reply.mutable_append_reply()->set_index(request.prev_index());
  reply.mutable_append_reply()->set_hint_index(hint->index.value());
  reply.mutable_append_reply()->set_hint_term(hint->term.value());
  send(message.from(), std::move(reply), once_vote_is_durable());
}

// Skips what we have already, cuts off what contradicts, appends the rest; nothing of it unless all of it is chained.
// Refused: the message is wrong, or our own log cannot be read, which is noted as this node's fault.
Result<void> Raft::take_records(const Message& message) {
  const auto ours = [this](Refusal why) { return note_fault(why), why; };
  if (auto good = payloads_match(message.head.append_request()); !good) return good;
  LogIndex have{message.head.append_request().prev_index()};
  auto fresh = message.records.begin();
  for (; fresh != message.records.end() && have < log_.last().index; ++fresh, have = next(have)) {
    auto term = log_.term_at(next(have));
    if (!term) return ours(term.refusal());
    if (*term != Term{(*fresh)->term()}) break;
  }
  if (fresh == message.records.end()) return {};
  auto position = log_.position_at(have);
  if (!position) return ours(position.refusal());
  for (auto record = fresh; record != message.records.end(); ++record) {
    if (auto good = continues(*position, **record, hard_.term); !good) {
      trouble_ = another_history(next(position->index));
      return good;
    }
    // From a member it means that this version is too old, and the host must say so; others may send anything.
    if (auto known = check_kinds(**record); !known && !membership_.now().has(message.from())) return known;
    position = position_of(**record);
  }
  if (have < log_.last().index) {
    if (auto cut = cut_from(next(have)); !cut) return ours(cut.refusal());
  }
  for (; fresh != message.records.end(); ++fresh) append_record(*fresh);
  return {};
}

Result<void> Raft::cut_from(LogIndex index) {
  CHECK(index > commit_, "a committed record would be truncated");
  if (auto cut = log_.truncate_from(index); !cut) return cut;
  membership_.cut_from(index);
  return {};
}

void Raft::append_record(RecordPtr record) {
  if (const MembershipChanged* changed = membership_in(*record)) {
    membership_.change(LogIndex{record->index()}, Membership{{changed->peers().begin(), changed->peers().end()}});
    if (changed->left_behind_size() > 0)
      succession_.leave_behind({changed->left_behind().begin(), changed->left_behind().end()});
    marks_.keep_voters(membership_.now());
  }
  log_.append(std::move(record));
}

}  // namespace skein::raft
