#include "tests/support/fake_net.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "actors/ports/machine_prober.h"

namespace skein::test {
namespace {

Outcome refusal_of(const std::string& command_id, Errc code, const std::string& text) {
  Outcome outcome;
  outcome.set_command_id(command_id);
  outcome.set_code(static_cast<std::uint32_t>(code));
  outcome.set_text(text);
  return outcome;
}

const Refusal kBroken{Errc::unavailable, "the connection broke"};

}  // namespace

// ---- managers ------------------------------------------------------------------------------------------------------

class FakeNet::Peers final : public PeerWire {
 public:
  Peers(FakeNet& net, std::string node) : net_{net}, node_{std::move(node)} {}

  void set_peers(const std::vector<RaftPeer>& peers) override {
    members_.clear();
    for (const RaftPeer& peer : peers) members_.insert(peer.id());
  }
  void heard(const std::string& peer) { heard_.insert(peer); }
  void forget() { heard_.clear(); }

  void send(std::vector<raft::Message> messages) override {
    for (raft::Message& message : messages) {
      const std::string to = message.to();
      spdlog::trace("{}", raft::describe(message));
      if (!members_.contains(to) && !heard_.contains(to)) continue;
      const auto arrive = [net = &net_, wire = raft::to_wire(message)](ManagerEndpoint* endpoint) {
        if (endpoint == nullptr) return;
        net->peers_.at(wire.to())->heard(wire.from());
        std::vector<raft::Message> arrived;
        arrived.push_back(raft::from_wire(wire));
        endpoint->deliver(std::move(arrived));
      };
      net_.post({node_, to, arrive, {}, false, message.head.ByteSizeLong()});
    }
  }

  void forward(const std::string& leader, Command command, const Caller& caller,
               std::function<void(const Outcome&)> reply) override {
    const std::uint64_t id = ++net_.next_;
    net_.questions_[id] = {node_, leader, std::move(reply)};
    const auto lost = [net = &net_, id, command_id = command.id()] {
      net->answer(id, refusal_of(command_id, Errc::outcome_unknown, "outcome unknown: the connection broke"));
    };
    const auto take_back = [net = &net_, id, lost](const Outcome& outcome) {
      const auto question = net->questions_.find(id);
      if (question == net->questions_.end()) return;
      const std::string from = question->second.to;
      const std::string to = question->second.from;
      net->post({from, to, [net, id, outcome](ManagerEndpoint*) { net->answer(id, outcome); }, lost});
    };
    Caller user = caller;
    user.node_id = node_;  // as the leader reads it from the certificate
    const auto arrive = [net = &net_, id, command, user, take_back](ManagerEndpoint* endpoint) {
      if (endpoint == nullptr) return net->answer(id, refusal_of(command.id(), Errc::unavailable, "nobody answers"));
      endpoint->take_forwarded(command, user, take_back);
    };
    net_.post({node_, leader, arrive, lost});
  }

 private:
  FakeNet& net_;
  const std::string node_;
  std::set<std::string> members_;
  std::set<std::string> heard_;  // have connected to it
};

FakeNet::FakeNet(std::uint64_t seed) : rng_{seed} {}
FakeNet::~FakeNet() = default;

PeerWire& FakeNet::peers(const std::string& node) {
  auto& wire = peers_[node];
  if (!wire) wire = std::make_unique<Peers>(*this, node);
  return *wire;
}

void FakeNet::answer(std::uint64_t id, const Outcome& outcome) {
  const auto question = questions_.find(id);
  if (question == questions_.end()) return;
  const auto reply = std::move(question->second.reply);
  questions_.erase(question);
  reply(outcome);
}

// ---- sessions ------------------------------------------------------------------------------------------------------

class FakeNet::ToManager final : public Sink<wire::FromAgent> {
 public:
  ToManager(FakeNet& net, std::uint64_t session) : net_{net}, session_{session} {}
  void put(std::shared_ptr<const wire::FromAgent> message) override {
    const auto at = net_.sessions_.find(session_);
    if (at == net_.sessions_.end()) return;
    const auto arrive = [net = &net_, id = session_, message](ManagerEndpoint*) {
      const auto session = net->sessions_.find(id);
      if (session != net->sessions_.end() && session->second.to_manager) session->second.to_manager->put(message);
    };
    net_.post({at->second.agent, at->second.manager, arrive, net_.breaks(session_)});
  }
  void end(const Refusal& why) override { net_.end_session(session_, why); }

 private:
  FakeNet& net_;
  const std::uint64_t session_;
};

class FakeNet::ToAgent final : public Sink<wire::ToAgent> {
 public:
  ToAgent(FakeNet& net, std::uint64_t session) : net_{net}, session_{session} {}
  void put(std::shared_ptr<const wire::ToAgent> message) override {
    const auto at = net_.sessions_.find(session_);
    if (at == net_.sessions_.end()) return;
    const auto arrive = [net = &net_, id = session_, message](ManagerEndpoint*) {
      const auto session = net->sessions_.find(id);
      if (session != net->sessions_.end() && session->second.to_agent) session->second.to_agent->put(message);
    };
    net_.post({at->second.manager, at->second.agent, arrive, net_.breaks(session_)});
  }
  void end(const Refusal& why) override { net_.end_session(session_, why); }

 private:
  FakeNet& net_;
  const std::uint64_t session_;
};

class FakeNet::Sessions final : public SessionWire, public MachineProber {
 public:
  Sessions(FakeNet& net, std::string node) : net_{net}, node_{std::move(node)} {}
  // A kernel answers, whatever became of the processes there.
  std::unique_ptr<MachineProbe> ask(const std::string& addr) override {
    const std::string machine = addr.substr(0, addr.find(':'));
    const bool answers = net_.reaches(node_, machine) && net_.reaches(machine, node_);
    return std::make_unique<Probe>(net_.now_, answers ? net_.now_ + 2 * net_.slowness(node_, machine) : Time::max());
  }
  FromAgentSink dial(const std::string& addr, ToAgentSink told) override {
    return open(node_, addr, std::move(told), false);
  }
  FromAgentSink dial_through(const std::string& addr, ToAgentSink told) override {
    return open(node_, addr, std::move(told), true);
  }

 private:
  // For the agent of `node`: this node's own, or one whose session this manager passes on.
  FromAgentSink open(const std::string& node, const std::string& addr, ToAgentSink told, bool pass_on) {
    const std::uint64_t id = ++net_.next_;
    const std::string manager = addr.substr(0, addr.find(':'));
    net_.sessions_[id] = {node_, manager, std::move(told), nullptr};
    const auto arrive = [net = &net_, id, node, manager, pass_on](ManagerEndpoint* endpoint) {
      const auto session = net->sessions_.find(id);
      if (session == net->sessions_.end()) return;
      if (endpoint == nullptr) return net->end_session(id, kBroken);
      const auto answers = std::make_shared<ToAgent>(*net, id);
      const std::string leader = pass_on ? endpoint->other_leader() : std::string{};
      FromAgentSink to_manager = leader.empty() ? endpoint->attend(node, answers)
                                                : net->sessions_of_.at(manager)->open(node, leader, answers, false);
      const auto still = net->sessions_.find(id);  // it may have been ended at once
      if (still != net->sessions_.end()) still->second.to_manager = std::move(to_manager);
    };
    net_.post({node_, manager, arrive, net_.breaks(id)});
    return std::make_shared<ToManager>(net_, id);
  }

  struct Probe final : MachineProbe {
    Probe(const Time& clock, Time answer_at) : now{clock}, at{answer_at} {}
    Answer look() override { return now >= at ? Answer::there : Answer::none; }
    const Time& now;
    const Time at;
  };
  FakeNet& net_;
  const std::string node_;
};

SessionWire& FakeNet::sessions(const std::string& node) {
  auto& wire = sessions_of_[node];
  if (!wire) wire = std::make_unique<Sessions>(*this, node);
  return *wire;
}

// Both ends hear of it, each in its time and after all that was put before; whoever ended it, too.
void FakeNet::end_session(std::uint64_t id, const Refusal& why) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  const Session session = found->second;
  const auto over = [this, id](auto side) {
    return [this, id, side](ManagerEndpoint*) {
      const auto at = sessions_.find(id);
      if (at == sessions_.end()) return;
      auto sink = std::exchange(at->second.*side.first, nullptr);
      if (!at->second.to_agent && !at->second.to_manager) sessions_.erase(at);
      if (sink) sink->end(side.second);
    };
  };
  post({session.manager, session.agent, over(std::pair{&Session::to_agent, why}), {}, true});
  post({session.agent, session.manager, over(std::pair{&Session::to_manager, why}), {}, true});
}

// ---- the post ------------------------------------------------------------------------------------------------------

std::function<void()> FakeNet::breaks(std::uint64_t session) {
  return [this, session] { end_session(session, kBroken); };
}

void FakeNet::post(Letter letter) {
  Time& last = last_due_[{letter.from, letter.to}];
  const auto delay = 1 + rng_.below(static_cast<std::uint64_t>(odds_.delay_max.count()));
  last = std::max(last, now_ + Time{delay} + slowness(letter.from, letter.to));
  if (odds_.bytes_per_ms > 0) last += Time{letter.bytes / odds_.bytes_per_ms};
  letters_[{last, ++next_}] = std::move(letter);
}

bool FakeNet::reaches(const std::string& from, const std::string& to) const {
  return from == to || (!cut_.contains(from) && !cut_.contains(to) && !cut_links_.contains({from, to}));
}

bool FakeNet::deliver(Time now) {
  now_ = now;
  bool any = false;
  while (!letters_.empty() && letters_.begin()->first.first <= now) {
    const Letter letter = std::move(letters_.begin()->second);
    letters_.erase(letters_.begin());
    const bool lost = !reaches(letter.from, letter.to) || rng_.below(1000) < odds_.lose;
    if (lost && !letter.certain) {
      if (letter.lost) letter.lost();
      continue;
    }
    const auto endpoint = endpoints_.find(letter.to);
    letter.arrive(endpoint == endpoints_.end() ? nullptr : endpoint->second.get());
    any = true;
  }
  return any;
}

void FakeNet::open(const std::string& node, std::shared_ptr<ManagerEndpoint> endpoint) {
  endpoints_[node] = std::move(endpoint);
}

// Those who manage notice it, and so does who has asked it something or is in a session with it.
void FakeNet::close(const std::string& node) {
  if (endpoints_.erase(node) == 0) return;
  peers_.at(node)->forget();
  std::erase_if(questions_, [&](const auto& item) { return item.second.from == node; });
  for (auto& [id, question] : questions_)
    if (question.to == node)
      post({node,
            question.from,
            [this, id = id](ManagerEndpoint*) {
              answer(id, refusal_of({}, Errc::outcome_unknown, "outcome unknown: the connection broke"));
            },
            {},
            true});
  break_sessions(node, false);
  for (const auto& [other, endpoint] : endpoints_)
    post({node,
          other,
          [node](ManagerEndpoint* at) {
            if (at != nullptr) at->hung_up(node);
          },
          {}});
}

void FakeNet::break_sessions(const std::string& node, bool of_its_agent) {
  std::vector<std::uint64_t> broken;
  for (auto& [id, session] : sessions_) {
    const bool mine = of_its_agent && session.agent == node;
    if (mine) session.to_agent = nullptr;
    if (session.manager == node) session.to_manager = nullptr;
    if (mine || session.manager == node) broken.push_back(id);
  }
  for (const std::uint64_t id : broken) end_session(id, kBroken);
}

void FakeNet::die(const std::string& node) {
  std::erase_if(letters_, [&](const auto& item) { return item.second.from == node || item.second.to == node; });
  close(node);
  break_sessions(node, true);
}

}  // namespace skein::test
