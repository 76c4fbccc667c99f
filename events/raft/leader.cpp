// Leading: append, replicate, commit (3.5, 3.6.2), keep the quorum (6.2), hand over (3.10).
#include <algorithm>
#include <string>
#include <utility>

#include "events/base/check.h"
#include "events/raft/conflict.h"
#include "events/raft/quorum.h"
#include "events/raft/raft.h"
#include "events/store/log_time.h"

namespace skein::raft {

void Raft::become_leader() {
  CHECK(role_ == Role::candidate, "only a candidate can be elected");
  start_term(hard_.term, config_.id);
  role_ = Role::leader;
  term_start_ = next(log_.last().index);
  follow_membership(term_start_);
  Record opening;
  opening.add_events()->mutable_term_started()->set_leader(config_.id);
  opening.mutable_origin()->set_principal("skein");
  opening.mutable_origin()->set_via("raft");
  opening.set_at_ns(now_ns_);
  // The founding membership belongs in the log as every later one does, and so does that of a new beginning.
  const bool begun_anew = membership_.index() == LogIndex{} && membership_.now().voters() == std::vector{config_.id};
  if (log_.last().index == LogIndex{} || begun_anew) note_membership(membership_.now(), opening);
  config_.alone = false;
  notices_.restart_rounds(config_.election_ticks);
  append_own(std::vector<Record>(1, std::move(opening)));
}

// With those left behind, so that every manager of the new cluster knows them.
void Raft::note_membership(const Membership& peers, Record& draft) const {
  MembershipChanged& changed = *draft.add_events()->mutable_membership_changed();
  for (const RaftPeer& peer : peers.peers()) *changed.add_peers() = peer;
  for (const RaftPeer& peer : succession_.left_behind(peers)) *changed.add_left_behind() = peer;
}

Proposed Raft::append_own(std::vector<Record> drafts) {
  const LogIndex first = next(log_.last().index);
  for (Record& draft : drafts) {
    const LogPosition& last = log_.last();
    draft.set_index(next(last.index).value());
    draft.set_term(hard_.term.value());
    if (!follows_in_time(last.at_ns, draft)) draft.set_at_ns(last.at_ns);
    draft.set_digest(chain_digest(last.digest, draft));
    append_record(std::make_shared<const Record>(std::move(draft)));
  }
  follow_membership(first);
  appends_due_ = true;
  return {first, log_.last().index, hard_.term};
}

Result<void> Raft::may_propose() const {
  if (role_ != Role::leader) return Refusal{Errc::unavailable, "this manager is not the leader"};
  if (!transferee_.empty()) return Refusal{Errc::unavailable, "leadership is being transferred"};
  if (log_.bytes_after(commit_) >= config_.uncommitted_bytes_max)
    return Refusal{Errc::exhausted, "too many records are waiting to be committed"};
  return {};
}

Result<Proposed> Raft::propose(std::vector<Record> drafts, std::vector<Payload> payloads) {
  if (auto may = may_propose(); !may) return may.refusal();
  if (drafts.empty()) return Refusal{Errc::invalid, "raft: the proposal is empty"};
  for (const Record& draft : drafts) {
    if (membership_in(draft) != nullptr) return Refusal{Errc::invalid, "raft: membership changes need propose_change"};
  }
  std::ranges::move(payloads, std::back_inserter(outbox_.payloads));
  return append_own(std::move(drafts));
}

// One Progress for each peer of the membership, and our own as long as we lead (4.2.2: a leader that removed itself
// goes on until that is committed, without counting itself). They are sent records from `first` on; learners from the
// record on that says who the peers are, by which they know that older ones are out of date (MembershipHistory).
void Raft::follow_membership(LogIndex first) {
  std::erase_if(progress_,
                [this](const auto& entry) { return entry.first != config_.id && !membership_.now().has(entry.first); });
  const auto admit = [this, first](const std::string& peer) {
    if (progress_.contains(peer)) return;
    const LogIndex known = std::max(membership_.index(), log_.first());
    const LogIndex from = membership_.now().is_voter(peer) ? first : std::min(first, known);
    progress_.try_emplace(peer, from, config_.inflight_max).first->second.heard();  // it has a full period to answer in
  };
  admit(config_.id);
  for (const RaftPeer& peer : membership_.now().peers()) admit(peer.id());
  progress_.at(config_.id).durable_here(log_.persisted());
  if (!transferee_.empty() && !membership_.now().is_voter(transferee_)) transferee_.clear();
}

void Raft::tick_leader() {
  tell_left_behind();
  if (++election_elapsed_ >= config_.election_ticks) {
    election_elapsed_ = 0;
    transferee_.clear();
    check_quorum();
    if (role_ != Role::leader) return;
  }
  if (++heartbeat_elapsed_ < config_.heartbeat_ticks) return;
  heartbeat_elapsed_ = 0;
  send_heartbeats(reads_.asked.empty() ? 0 : reads_.round);
}

// 6.2: a leader that no quorum has answered for a whole election timeout leads nobody; its clients should not wait.
void Raft::check_quorum() {
  std::map<std::string, bool> heard;
  for (auto& [peer, progress] : progress_) {
    if (peer == config_.id || progress.active()) heard.emplace(peer, true);
    progress.forget_heard();
  }
  if (tally(membership_.now().voters(), heard) != Tally::won) become_follower(hard_.term, {});
}

Result<void> Raft::step_leader(Message& message) {
  const RaftMessage& head = message.head;
  CHECK(!head.has_append_request() && !head.has_heartbeat(), "two leaders in one term");
  const auto known = progress_.find(message.from());
  if (known != progress_.end()) known->second.heard();
  switch (head.body_case()) {
    case RaftMessage::kAppendReply:
      on_append_reply(message);
      break;
    case RaftMessage::kHeartbeatReply:
      on_heartbeat_reply(message);
      break;
    case RaftMessage::kReadRequest:
      reads_.waiting.push_back({message.from(), head.read_request().context()});
      begin_round();
      break;
    case RaftMessage::kReadReply:
      outbox_.reads.push_back({head.read_reply().context(), LogIndex{head.read_reply().index()}});
      break;
    default:
      break;  // late votes; a hand-over to somebody who leads already
  }
  return {};
}

void Raft::on_append_reply(const Message& message) {
  const auto found = progress_.find(message.from());
  if (found == progress_.end()) return;  // removed meanwhile
  const RaftAppendReply& reply = message.head.append_reply();
  if (!reply.accepted()) return on_refused(message, found->second);
  on_accepted(message.from(), found->second, LogIndex{reply.index()});
}

void Raft::on_accepted(const std::string& peer, Progress& progress, LogIndex index) {
  CHECK(index <= log_.last().index, "a follower acknowledged a record that was never sent");
  appends_due_ = true;
  if (progress.state() == Progress::State::snapshot) {
    if (next(index) < log_.first()) return;
    progress.probe();  // it found the records elsewhere
  }
  if (progress.accepted(index)) advance_commit();
  if (role_ == Role::leader && peer == transferee_) send_timeout_now_if_ready();
}

void Raft::on_refused(const Message& message, Progress& progress) {
  const RaftAppendReply& reply = message.head.append_reply();
  const LogIndex hint = std::min(LogIndex{reply.hint_index()}, log_.last().index);
  auto meet = last_not_newer_than(log_, hint, Term{reply.hint_term()});
  if (!meet) return note_fault(meet.refusal());
  // It has lost records since it acknowledged them, and is to get them again. A learner may be new to all of the log.
  const bool voter = membership_.now().is_voter(message.from());
  if (meet->index < progress.match() && (!voter || progress.state() != Progress::State::snapshot)) {
    const LogIndex from = voter ? next(hint) : std::max(membership_.index(), log_.first());
    progress = Progress{from, config_.inflight_max};
    progress.heard();
  }
  if (progress.refused(LogIndex{reply.index()}, meet->index)) appends_due_ = true;
}

void Raft::on_heartbeat_reply(const Message& message) {
  const auto found = progress_.find(message.from());
  if (found == progress_.end()) return;
  Progress& progress = found->second;
  progress.answered();
  // Something was lost, or is slow: asking again, if only with an empty append, finds out which.
  if (progress.match() < log_.last().index) send_append(message.from(), progress, true);
  on_round_reply(message.from(), message.head.heartbeat_reply().round());
}

// 3.6.2: only a record of our own term commits by counting; it carries the earlier ones with it.
void Raft::advance_commit() {
  std::vector<LogIndex> reached;
  for (const std::string& voter : membership_.now().voters()) {
    const auto at = progress_.find(voter);
    reached.push_back(at == progress_.end() ? LogIndex{} : at->second.match());
  }
  const LogIndex index = quorum_index(std::move(reached));
  if (index <= commit_ || index < term_start_) return;
  follow_commit(index);
  commit_news_ = true;
  if (!may_vote()) {  // 4.2.2; the others are to learn that it is done
    send_appends(true);
    return become_follower(hard_.term, {});
  }
  look_at_round();
}

// Records leave when our own disk gets them: what comes during a flush shares a message as it shares the next flush.
// Nobody waits longer for that, because a record is handed out only once it is durable here, too.
LogIndex Raft::sendable() const { return outbox_.under_way ? log_.taken() : log_.last().index; }

// Followers need not be told in a message of its own when records will follow at once.
bool Raft::news_due() const { return commit_news_ && sendable() == log_.last().index; }

void Raft::send_appends(bool news) {
  appends_due_ = false;
  if (news) commit_news_ = false;
  for (auto& [peer, progress] : progress_) {
    if (peer == config_.id) continue;
    bool sent = false;
    while (send_append(peer, progress, false)) sent = true;
    if (!sent && news) send_news(peer, progress);
  }
}

void Raft::send_news(const std::string& peer, const Progress& progress) {
  if (progress.state() != Progress::State::replicate || progress.paused()) return;
  const LogIndex before = prev(progress.next());
  const auto term = log_.term_at(before);
  if (!term) return note_fault(term.refusal());
  RaftMessage head;
  RaftAppendRequest& request = *head.mutable_append_request();
  request.set_prev_index(before.value());
  request.set_prev_term(term->value());
  request.set_commit(commit_.value());
  request.set_news(true);
  send(peer, std::move(head), Send::at_once);
}

// Only who has nothing: a snapshot takes the place of all records a log has, and they might be the last copies.
bool Raft::lacks_much(const Progress& progress) const {
  return config_.records_for_snapshot > 0 && progress.state() == Progress::State::probe &&
         progress.next() == LogIndex{1} && config_.records_for_snapshot <= snapshot_.value();
}

// Says so to the host once. Always false: nothing was sent.
bool Raft::want_snapshot(const std::string& peer, Progress& progress) {
  if (!progress.active()) return false;
  progress.await_snapshot();
  outbox_.snapshots.push_back({peer});
  return false;
}

// The record that reaches the limit is the last of its message.
static void limit_attached_bytes(const Config& config, std::vector<RecordPtr>& records) {
  std::size_t bytes = 0;
  for (std::size_t count = 1; config.attached_bytes && count < records.size(); ++count) {
    bytes += config.attached_bytes(*records[count - 1]);
    if (bytes >= config.bytes_per_append_max) records.resize(count);
  }
}

// True if records went out: there may be room for more.
bool Raft::send_append(const std::string& peer, Progress& progress, bool even_if_empty) {
  if (progress.paused()) return false;
  if (lacks_much(progress)) return want_snapshot(peer, progress);
  const LogIndex before = prev(progress.next());
  auto term = log_.term_at(before);
  auto records = log_.read(progress.next(), sendable(), config_.bytes_per_append_max);
  if (!term || !records) {
    const Refusal& why = term ? records.refusal() : term.refusal();
    note_fault(why);
    return why.code == Errc::not_found && want_snapshot(peer, progress);
  }
  if (records->empty() && !even_if_empty) return false;
  limit_attached_bytes(config_, *records);
  RaftMessage head;
  RaftAppendRequest& request = *head.mutable_append_request();
  request.set_prev_index(before.value());
  request.set_prev_term(term->value());
  request.set_commit(commit_.value());
  const bool some = !records->empty();
  some ? progress.sent(LogIndex{records->back()->index()}) : progress.sent_empty();
  send(peer, std::move(head), Send::at_once, *std::move(records));
  return some && progress.state() == Progress::State::replicate;
}

void Raft::send_heartbeats(std::uint64_t round) {
  for (const auto& [peer, progress] : progress_)
    if (membership_.now().is_voter(peer)) marks_.note(peer, std::min(progress.match(), commit_));
  for (const auto& [peer, progress] : progress_) {
    if (peer == config_.id) continue;
    RaftMessage head;
    head.mutable_heartbeat()->set_commit(std::min(progress.match(), commit_).value());
    head.mutable_heartbeat()->set_round(round);
    marks_.put_into(*head.mutable_heartbeat());
    send(peer, std::move(head), Send::at_once);
  }
}

void Raft::step_down() {
  if (role_ == Role::leader) become_follower(hard_.term, {});
}

void Raft::open_next_term() {
  if (role_ != Role::leader) return;
  step_down();
  stand(false, true);
}

Result<void> Raft::transfer_leadership(const std::string& peer) {
  if (role_ != Role::leader) return Refusal{Errc::unavailable, "this manager is not the leader"};
  if (!membership_.now().is_voter(peer)) return Refusal{Errc::invalid, peer + " is not a voter"};
  if (peer == config_.id) return {};
  transferee_ = peer;
  election_elapsed_ = 0;
  appends_due_ = true;
  send_timeout_now_if_ready();
  return {};
}

void Raft::send_timeout_now_if_ready() {
  if (progress_.at(transferee_).match() < log_.last().index) return;
  RaftMessage head;
  head.mutable_timeout_now();
  send(transferee_, std::move(head), Send::at_once);
}

void Raft::report_snapshot(const std::string& peer, std::optional<LogIndex> index) {
  const auto found = progress_.find(peer);
  if (found == progress_.end() || found->second.state() != Progress::State::snapshot) return;
  found->second.snapshot_done(std::min(index.value_or(LogIndex{}), log_.last().index));
}

}  // namespace skein::raft
