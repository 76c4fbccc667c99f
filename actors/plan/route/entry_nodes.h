// EntryNodes: which nodes serve the routes, what each has been told, and what it has confirmed. One owner, no threads.
//
// events/domain/entry_label.h says which nodes they are.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/proto/routes.pb.h"
#include "events/views/view.h"

namespace skein::plan {

class EntryNodes {
 public:
  // Who gets which message next. A node is in one list at most.
  struct Audience {
    std::vector<std::string> changes;  // have all earlier ones
    std::vector<std::string> whole;
    std::vector<std::string> nothing;  // are to end their proxy
  };

  void set_cluster(ClusterPtr cluster);
  void set_node(const NodePtr& node, bool removed);
  void set_session(const std::string& node_id, bool is_open);
  void set_without_proxy(const std::string& node_id);  // its agent is simulated
  // The nodes in the result count as told up to `number`. Without routes, or without news, others are not visited.
  Audience take(std::uint64_t number, bool has_routes, bool has_news);
  void confirm(const std::string& node_id, const RouteReport& report);

  // No proxy sends requests to the task, which is no target since the changes with this number.
  // Entry nodes whose daemon is restarting count, because their proxy goes on.
  bool is_drained(const std::string& task_id, std::uint64_t number) const;
  bool has_routes(const std::string& node_id) const;  // it was told them in its present session
  std::string own_address(const std::string& node_id) const;
  std::string hostname(const std::string& node_id) const;  // REQUIRES has_routes()
  std::vector<EntryStatus> status() const;
  bool has_entry_node() const;                                        // by the labels, in whatever state
  std::uint64_t unanswered_by(const std::string& task_id) const;      // requests of all entry nodes
  std::map<std::string, std::set<std::string>> closed_ports() const;  // tasks that refuse connections, by route

 private:
  enum class Holds : unsigned char { unknown, routes, nothing };
  struct Entry {
    NodePtr node;  // null until the first route exists
    bool has_session = false;
    bool lacks_proxy = false;
    Holds holds = Holds::unknown;
    std::uint64_t told = 0;
    std::uint64_t confirmed = 0;
    std::set<std::string> busy;
    std::string problem;
    std::map<std::string, std::uint64_t> unanswered;  // by task
    std::vector<ClosedPort> closed;
  };
  bool is_entry(const Entry& entry) const;
  void sort_in(const std::string& id, Entry& entry, bool has_news, Audience& audience) const;

  std::map<std::string, Entry> nodes_;
  ClusterPtr cluster_;  // null: no node is an entry node yet
  std::size_t labelled_ = 0;
  bool had_routes_ = false;
  bool visits_all_ = false;
  std::set<std::string> changed_;
};

}  // namespace skein::plan
