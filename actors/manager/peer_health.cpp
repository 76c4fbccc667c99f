#include "actors/manager/peer_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/ports/gateway.h"
#include "events/base/text_encoding.h"
#include "events/store/log_level.h"

namespace skein {

void PeerHealth::begin_leading(const raft::Membership& peers) {
  silent_ = {gone_.begin(), gone_.end()};
  heard_.clear();
  log_levels_.clear();  // a manager may have been replaced by the previous release
  troubles_.clear();
  warnings_.clear();
  for (const RaftPeer& peer : peers.peers())
    if (!gone_.contains(peer.id())) heard_[peer.id()] = now_;
}

void PeerHealth::note(const RaftMessage& message) {
  heard_[message.from()] = now_;
  gone_.erase(message.from());
  if (message.has_heartbeat_reply()) {
    const RaftHeartbeatReply& reply = message.heartbeat_reply();
    log_levels_[message.from()] = reply.log_level();
    warnings_.erase(message.from());
    for (const PeerWarning& warning : reply.warnings()) warnings_[message.from()][warning.code()] = warning.why();
    reply.trouble().empty() ? void(troubles_.erase(message.from())) : void(troubles_[message.from()] = reply.trouble());
  }
  if (!message.has_heartbeat()) return;
  told_by_ = message.from();
  troubles_.clear();
  for (const PeerTrouble& trouble : message.heartbeat().troubled()) troubles_[trouble.peer()] = trouble.why();
  silent_ = {message.heartbeat().silent().begin(), message.heartbeat().silent().end()};
  std::erase_if(gone_, [this](const std::string& peer) { return !is_silent(peer); });  // the leader hears of them
}

void PeerHealth::hung_up(const std::string& peer) {
  heard_.erase(peer);
  gone_.insert(peer);
}

void PeerHealth::set_own_trouble(const std::string& id, const std::string& why) {
  own_trouble_ = why;
  why.empty() ? void(troubles_.erase(id)) : void(troubles_[id] = why);
}

void PeerHealth::set_own_warning(const std::string& code, const std::string& why) {
  constexpr std::size_t kWarningBytesMax = 500;  // it is sent with each answer to a heartbeat
  why.empty() ? void(own_warnings_.erase(code)) : void(own_warnings_[code] = bounded_text(why, kWarningBytesMax));
}

void PeerHealth::notify(RaftHeartbeatReply& reply) const {
  for (const auto& [code, why] : own_warnings_) {
    PeerWarning& warning = *reply.add_warnings();
    warning.set_code(code);
    warning.set_why(why);
  }
}

bool PeerHealth::is_silent(const std::string& peer) const { return std::ranges::binary_search(silent_, peer); }

void PeerHealth::tick(const raft::Raft& raft) {
  ++now_;
  leaderless_ticks_ = raft.leader().empty() ? leaderless_ticks_ + 1 : 0;
  if (raft.role() != raft::Role::leader) return;
  set_own_trouble(raft.id(), own_trouble_);
  silent_.clear();
  for (const RaftPeer& peer : raft.membership().peers()) {
    if (peer.id() == raft.id()) continue;
    const auto heard = heard_.find(peer.id());
    const bool silent = heard == heard_.end() || now_ - heard->second > kSilentTicks;
    if (silent) troubles_.erase(peer.id());
    if (silent || troubles_.contains(peer.id())) silent_.push_back(peer.id());
  }
}

void PeerHealth::notify(RaftHeartbeat& heartbeat) const {
  for (const std::string& peer : silent_) heartbeat.add_silent(peer);
  for (const auto& [peer, why] : troubles_) {
    PeerTrouble& trouble = *heartbeat.add_troubled();
    trouble.set_peer(peer);
    trouble.set_why(why);
  }
}

PeersNow PeerHealth::table(const raft::Raft& raft) const {
  PeersNow table;
  table.term = raft.term();
  table.leader = raft.leader();
  table.hopeless = hopeless() && raft.leader().empty();
  table.blocked = table.hopeless && !own_trouble_.empty() ? no_leader().text : blocked(raft);
  for (const RaftPeer& peer : raft.membership().peers()) {
    const auto progress = raft.progress().find(peer.id());
    const std::uint64_t has = progress == raft.progress().end() ? 0 : progress->second.match().value();
    const bool knows = has > 0 && has >= raft.membership_since().value();  // that it was taken in
    const bool caught_up = knows && has + kCaughtUpRecords >= raft.last().value();
    const auto trouble = troubles_.find(peer.id());
    table.peers.push_back({peer.id(), peer.addr(), !peer.learner(), !is_silent(peer.id()), caught_up,
                           trouble == troubles_.end() ? std::string{} : trouble->second});
    if (peer.id() == raft.id())
      table.peers.back().warnings = own_warnings_;
    else if (const auto said = warnings_.find(peer.id()); said != warnings_.end())
      table.peers.back().warnings = said->second;
  }
  return table;
}

std::uint32_t PeerHealth::common_log_level(const raft::Raft& raft, std::uint32_t own) const {
  std::uint32_t common = own;
  for (const RaftPeer& peer : raft.membership().peers()) {
    if (peer.id() == raft.id()) continue;
    const auto said = log_levels_.find(peer.id());
    common = std::min(common, said == log_levels_.end() ? 0 : said->second);
  }
  return std::max(common, kPreviousLogLevel);
}

Refusal PeerHealth::no_leader() const {
  if (own_trouble_.empty()) return {Errc::unavailable, kNoLeader};
  return {Errc::unavailable, "The swarm does not have a leader, and this manager cannot vote: " + own_trouble_};
}

// A leader that hears nobody loses its lead in a moment, so silence alone is no reason.
std::string PeerHealth::blocked(const raft::Raft& raft) const {
  if (raft.role() != raft::Role::leader && told_by_ != raft.leader()) return {};  // the last leader's view
  const std::vector<std::string> voters = raft.membership().voters();
  const auto can = [this](const std::string& voter) { return can_write(voter); };
  const auto writers = static_cast<std::size_t>(std::ranges::count_if(voters, can));
  const auto hindered = std::ranges::find_if(voters, [this](const auto& voter) { return troubles_.contains(voter); });
  if (raft.leader().empty() || hindered == voters.end() || writers > voters.size() / 2) return {};
  const std::string& why = troubles_.at(*hindered);
  if (voters.size() == 1) return why;
  return fmt::format("only {} of {} managers can write the event log, which is not a majority. Manager {}: {}", writers,
                     voters.size(), *hindered, why);
}

bool PeerHealth::others_suffice(const raft::Raft& raft, const std::vector<RecordPtr>& unwritten) const {
  const LogIndex needed{unwritten.empty() ? 0 : unwritten.back()->index()};
  const std::vector<std::string> voters = raft.membership().voters();
  const auto can = [&](const std::string& voter) {
    const auto progress = raft.progress().find(voter);
    return voter != raft.id() && can_write(voter) && progress != raft.progress().end() &&
           progress->second.match() >= needed;
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, can)) > voters.size() / 2;
}

bool PeerHealth::most_are_without(const raft::Raft& raft, const std::string& code) const {
  if (own_warnings_.empty() && warnings_.empty()) return true;
  const std::vector<std::string> voters = raft.membership().voters();
  const auto is_without = [&](const std::string& voter) {
    if (voter == raft.id()) return !own_warnings_.contains(code);
    const auto said = warnings_.find(voter);
    return said == warnings_.end() || !said->second.contains(code);
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, is_without)) > voters.size() / 2;
}

std::string PeerHealth::transfer_target(const raft::Raft& raft) const {
  std::string target;
  LogIndex furthest;
  for (const auto& [peer, progress] : raft.progress()) {
    if (peer == raft.id() || !raft.membership().is_voter(peer) || is_silent(peer)) continue;
    if (!target.empty() && progress.match() <= furthest) continue;
    target = peer;
    furthest = progress.match();
  }
  return target;
}

}  // namespace skein
