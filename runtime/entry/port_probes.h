// PortProbes: finds targets on whose port nothing listens, without waiting for a client's request.
//
// It connects to each new target until one connection succeeds, and sends nothing. No call waits for the network.
// One thread at a time.
#pragma once
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "events/base/unique_fd.h"
#include "events/proto/routes.pb.h"

namespace skein::entry {

class PortProbes {
 public:
  void follow(const RouteChanges& changes);
  // Ends the last round and begins the next, at most once a second. It adds the closed ports to `report`, and counts
  // each refusal on a counted route as a failed request. `space`: the path of the ingress network's namespace.
  void probe(const std::string& space, RouteReport& report);
  bool has_work() const { return !waiting_.empty() || !running_.empty(); }

 private:
  struct Target {
    std::string route_key;
    RouteTarget address;
    bool is_counted = false, is_closed = false;
  };
  struct Running {
    std::weak_ptr<Target> target;
    UniqueFd socket;
  };
  using Targets = std::map<std::string, std::shared_ptr<Target>>;  // by the name of the server
  void end_round(RouteReport& report);
  void begin_round(const std::string& space);

  std::map<std::string, Targets> routes_;  // by key
  std::map<std::string, Targets> former_;  // from before complete changes, until their last part
  std::deque<std::weak_ptr<Target>> waiting_;
  std::vector<Running> running_;
  std::chrono::steady_clock::time_point next_round_;
};

}  // namespace skein::entry
