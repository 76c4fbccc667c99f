#include "events/raft/conflict.h"

#include <algorithm>
#include <string>

#include "events/base/check.h"
#include "events/store/log_time.h"

namespace skein::raft {

Result<LogPlace> last_not_newer_than(const RecentLog& log, LogIndex from, Term term) {
  CHECK(from <= log.last().index);
  LogIndex low = prev(log.first());  // may still be newer than `term`; the answer if nothing after it is old enough
  LogIndex high = from;
  while (low < high) {
    const LogIndex middle{low.value() + (high.value() - low.value() + 1) / 2};
    auto there = log.term_at(middle);
    if (!there) return there.refusal();
    if (*there <= term)
      low = middle;
    else
      high = prev(middle);
  }
  const LogIndex index = std::min(low, from);
  auto there = log.term_at(index);
  if (!there && there.refusal().code != Errc::not_found) return there.refusal();
  return LogPlace{index, there && *there <= term ? *there : Term{}};
}

Result<void> continues(const LogPosition& position, const Record& record, Term leader_term) {
  const auto broken = [&](const char* what) {
    return Refusal{Errc::fault, "raft: record " + std::to_string(record.index()) + " from a peer " + what};
  };
  if (record.index() != next(position.index).value()) return broken("leaves a gap");
  if (record.term() < position.term.value() || record.term() > leader_term.value()) return broken("has a wrong term");
  if (!follows_in_time(position.at_ns, record)) return broken("goes back in time");
  if (record.digest() != chain_digest(position.digest, record)) return broken("breaks the hash chain");
  return {};
}

Result<bool> shares_history(const RecentLog& log, LogIndex commit, const Message& append) {
  const auto unless_gone = [](const Refusal& why) { return why.code == Errc::not_found ? Result<bool>{true} : why; };
  const RaftAppendRequest& request = append.head.append_request();
  const LogIndex before{request.prev_index()};
  const auto term = log.term_at(before);
  if (!term) return unless_gone(term.refusal());
  if (*term != Term{request.prev_term()}) return false;
  const std::size_t common = std::min<std::size_t>(append.records.size(), commit.value() - before.value());
  if (common == 0) return true;
  const Record& theirs = *append.records[common - 1];
  const auto ours = log.position_at(LogIndex{theirs.index()});
  if (!ours) return unless_gone(ours.refusal());
  return ours->digest == theirs.digest();
}

std::string another_history(LogIndex differs_at) {
  return "the log of this manager differs from the leader's at record " + std::to_string(differs_at.value()) +
         ": the two logs have different histories. Make this node leave the swarm and join again";
}

}  // namespace skein::raft
