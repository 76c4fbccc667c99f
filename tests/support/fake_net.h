// FakeNet: the wires between the nodes of a test swarm: in memory, on virtual time, everything drawn from one seed.
//
// Letters take a moment, keep their order between two nodes, and may be lost; nodes can be cut off and die. A process
// that ends breaks its connections, which the others notice; one that is cut off is merely silent. What a node asked of
// another is answered unless it is dead itself. Nothing happens but in deliver(), so no node is ever entered while
// another one runs. For one thread; outlives the nodes.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "actors/ports/manager_endpoint.h"
#include "actors/ports/peer_wire.h"
#include "actors/ports/session_wire.h"
#include "events/base/rng.h"

namespace skein::test {

class FakeNet {
 public:
  using Time = std::chrono::milliseconds;
  struct Odds {
    std::uint64_t lose = 0;        // in a thousand letters
    Time delay_max{2};             // at least one
    std::size_t bytes_per_ms = 0;  // from one manager to another; 0: no limit
  };

  explicit FakeNet(std::uint64_t seed);
  ~FakeNet();
  void set_odds(Odds odds) { odds_ = odds; }

  // The node's wires; they stay the same for all its lives.
  PeerWire& peers(const std::string& node);
  SessionWire& sessions(const std::string& node);

  void open(const std::string& node, std::shared_ptr<ManagerEndpoint> endpoint);  // it can be reached at "<node>:2377"
  void close(const std::string& node);                                            // its manager half ends
  void die(const std::string& node);  // its process ends; call while it still exists
  void cut_off(const std::string& node) { cut_.insert(node); }
  void cut_link(const std::string& from, const std::string& to) { cut_links_.emplace(from, to); }  // one way
  void slow_down(const std::string& node, Time each_way) { slow_[node] = each_way; }  // its link to all others
  void mend() {
    cut_.clear();
    cut_links_.clear();
  }

  // Hands over what is due. True if there was anything.
  bool deliver(Time now);
  bool reaches(const std::string& from, const std::string& to) const;

 private:
  class Peers;
  class Sessions;
  class ToManager;
  class ToAgent;
  struct Letter {
    std::string from, to;
    std::function<void(ManagerEndpoint*)> arrive;  // null: nobody is there
    std::function<void()> lost;                    // the sender's side notices that it did not arrive; may be empty
    bool certain = false;                          // news of one's own connection: never lost
    std::size_t bytes = 0;                         // of a message between managers, without appended records
  };
  struct Question {  // a forwarded command whose answer is out
    std::string from, to;
    std::function<void(const Outcome&)> reply;
  };
  struct Session {
    std::string agent, manager;
    ToAgentSink to_agent;
    FromAgentSink to_manager;  // null until the manager has heard of it
  };

  void post(Letter letter);
  Time slowness(const std::string& from, const std::string& to) {
    return from == to ? Time{0} : slow_[from] + slow_[to];
  }
  void break_sessions(const std::string& node, bool of_its_agent);
  void answer(std::uint64_t question, const Outcome& outcome);
  std::function<void()> breaks(std::uint64_t session);
  void end_session(std::uint64_t id, const Refusal& why);

  SeededRng rng_;
  Odds odds_;
  Time now_{0};
  std::uint64_t next_ = 0;  // of letters, questions and sessions
  std::map<std::pair<Time, std::uint64_t>, Letter> letters_;
  std::map<std::pair<std::string, std::string>, Time> last_due_;
  std::map<std::string, std::shared_ptr<ManagerEndpoint>> endpoints_;
  std::map<std::string, std::unique_ptr<Peers>> peers_;
  std::map<std::string, std::unique_ptr<Sessions>> sessions_of_;
  std::map<std::uint64_t, Question> questions_;
  std::map<std::uint64_t, Session> sessions_;
  std::set<std::string> cut_;
  std::map<std::string, Time> slow_;
  std::set<std::pair<std::string, std::string>> cut_links_;
};

}  // namespace skein::test
