#include "actors/agent/node_watch.h"

#include <algorithm>
#include <utility>

namespace skein {
namespace {

constexpr std::int64_t kPeriod_ns = 250'000'000;  // the default if the leader gives no period
constexpr std::size_t kOpenQuestions = 16;        // for each machine
constexpr std::ptrdiff_t kKeptQuestions = 2;  // the oldest stay open, because on a slow link they are answered first
constexpr std::size_t kSlowMachines = 64;     // that are remembered
// Changing the leader costs more than a report to it, so more probes must stay unanswered.
constexpr int kEnoughOfLeader = 16;

}  // namespace

void NodeWatch::follow(const wire::WatchNodes& told, std::int64_t now_ns) {
  if (!able()) return;
  std::map<std::string, Watched> before = std::exchange(nodes_, {});
  for (const wire::WatchedNode& node : told.nodes()) {
    const std::int64_t period_ns = node.period_ns() > 0 ? node.period_ns() : kPeriod_ns;
    auto kept = before.extract(node.node_id());
    if (kept.empty() || kept.mapped().addr != node.addr()) {
      const auto slow = slow_.extract(node.node_id());
      const plan::ProbedMachine machine{period_ns, plan::ProbedMachine::kEnough, now_ns, slow ? slow.mapped() : 0};
      nodes_.try_emplace(node.node_id(), Watched{node.addr(), machine});
      continue;
    }
    Watched& watched = kept.mapped();
    watched.machine.set_period(period_ns);
    if (node.period_ns() == 0) {
      watched.machine.look_anew(now_ns);
      // An answer that is there already may be from before the machine fell silent.
      std::erase_if(watched.questions,
                    [](const Question& one) { return one.probe->look() != MachineProbe::Answer::none; });
      watched.told = Finding::open;
    }
    nodes_.insert(std::move(kept));
  }
  for (const auto& [id, watched] : before)
    if (watched.machine.late_ns() > plan::ProbedMachine::kPatience_ns) slow_[id] = watched.machine.late_ns();
  while (slow_.size() > kSlowMachines) slow_.erase(slow_.begin());
  leader_period_ns_ = told.leader_period_ns();
  if (leader_ && leader_period_ns_ > 0) leader_->machine.set_period(leader_period_ns_);
}

void NodeWatch::set_leader(const std::string& node_id, const std::string& addr, std::int64_t now_ns) {
  if (!able() || (leader_ && leader_->addr == addr && leader_id_ == node_id)) return;
  if (leader_ && !leader_id_.empty() && (!last_ || last_->told == Finding::silent)) {
    last_ = std::move(leader_);
    last_id_ = leader_id_;
    last_since_ns_ = now_ns;
  }
  leader_.reset();
  leader_id_ = node_id;
  if (!addr.empty()) leader_ = std::make_unique<Watched>(Watched{addr, {kPeriod_ns, kEnoughOfLeader, now_ns}});
}

void NodeWatch::look_at(Watched& watched, std::int64_t now_ns) {
  for (const Question& question : watched.questions) {
    const MachineProbe::Answer answer = question.probe->look();
    if (answer == MachineProbe::Answer::none) continue;
    answer == MachineProbe::Answer::there ? watched.machine.answered(question.asked_ns, now_ns)
                                          : watched.machine.could_not_ask(now_ns);
    watched.questions.clear();
    break;
  }
  if (!watched.machine.ask(now_ns)) return;
  if (watched.questions.size() == kOpenQuestions) watched.questions.erase(watched.questions.begin() + kKeptQuestions);
  watched.questions.push_back({prober_->ask(watched.addr), now_ns});
}

wire::NodeSeen NodeWatch::seen(const std::string& id, const Watched& watched, std::int64_t now_ns) {
  wire::NodeSeen seen;
  seen.set_node_id(id);
  seen.set_answers(watched.machine.finding() == Finding::answers);
  seen.set_answered_before(watched.machine.answered_before());
  if (!seen.answers()) seen.set_silent_ns(now_ns - watched.machine.unanswered_since_ns());
  return seen;
}

wire::NodesSeen NodeWatch::look(std::int64_t now_ns) {
  wire::NodesSeen news;
  if (leader_ && leader_period_ns_ > 0) look_at(*leader_, now_ns);
  if (last_) {
    look_at(*last_, now_ns);
    const bool silent = last_->machine.finding() == Finding::silent;
    if (silent && std::exchange(last_->told, Finding::silent) != Finding::silent)
      *news.add_nodes() = seen(last_id_, *last_, now_ns);
    if (last_->machine.answered_ns() > last_since_ns_) last_.reset();
  }
  for (auto& [id, watched] : nodes_) {
    look_at(watched, now_ns);
    const Finding found = watched.machine.finding();
    if (found == Finding::open || std::exchange(watched.told, found) == found) continue;
    *news.add_nodes() = seen(id, watched, now_ns);
  }
  return news;
}

std::int64_t NodeWatch::next_ns() const {
  std::int64_t next = 0;
  const auto consider = [&](const Watched& watched) {
    next = next == 0 ? watched.machine.next_ns() : std::min(next, watched.machine.next_ns());
  };
  for (const auto& [id, watched] : nodes_) consider(watched);
  if (leader_ && leader_period_ns_ > 0) consider(*leader_);
  if (last_) consider(*last_);
  return next;
}

wire::NodesSeen NodeWatch::silent(std::int64_t now_ns) const {
  wire::NodesSeen all;
  for (const auto& [id, watched] : nodes_)
    if (watched.machine.finding() == Finding::silent) *all.add_nodes() = seen(id, watched, now_ns);
  const bool leader_silent = leader_ && leader_->machine.finding() == Finding::silent;
  if (leader_silent && !leader_id_.empty() && !nodes_.contains(leader_id_))
    *all.add_nodes() = seen(leader_id_, *leader_, now_ns);
  return all;
}

bool NodeWatch::leader_is_gone() const {
  if (!leader_ || leader_->machine.finding() != Finding::silent) return false;
  // By a probe that was sent later: if this node's own link has become slow, earlier ones are answered first.
  const std::int64_t since_ns = leader_->machine.unanswered_since_ns() + plan::ProbedMachine::kPatience_ns;
  return std::ranges::any_of(nodes_, [&](const auto& one) { return one.second.machine.answered_ns() > since_ns; });
}

bool NodeWatch::is_silent(const std::string& addr) const {
  const auto silent = [&](const Watched& watched) {
    return watched.addr == addr && watched.machine.finding() == Finding::silent;
  };
  return (leader_ && silent(*leader_)) || (last_ && silent(*last_)) ||
         std::ranges::any_of(nodes_, [&](const auto& one) { return silent(one.second); });
}

}  // namespace skein
