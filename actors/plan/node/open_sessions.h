// OpenSessions: the nodes that have a session with this leader. For the tasks of other nodes, the log may be out
// of date. Pure; times are those of a steady clock.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "events/base/clock.h"

namespace skein::plan {

class OpenSessions {
 public:
  static constexpr std::int64_t kFirstReports_ns = 2 * kSecondNs;  // a session begins with the states of all tasks

  void open(const std::string& node_id, std::uint64_t session, std::int64_t now_ns) {
    by_node_[node_id] = {session, now_ns};
  }
  void close(const std::string& node_id, std::uint64_t session) {
    if (const auto found = by_node_.find(node_id); found != by_node_.end() && found->second.number == session)
      by_node_.erase(found);
  }

  // True for all nodes if there is no session at all, as in a rehearsal. A real leader has one with its own node.
  bool has_reported(const std::string& node_id, std::int64_t now_ns) const {
    const auto found = by_node_.find(node_id);
    return found == by_node_.end() ? by_node_.empty() : now_ns - found->second.opened_ns >= kFirstReports_ns;
  }

 private:
  struct Session {
    std::uint64_t number = 0;
    std::int64_t opened_ns = 0;
  };
  std::map<std::string, Session> by_node_;
};

}  // namespace skein::plan
