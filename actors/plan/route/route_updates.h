// RouteUpdates: what entry nodes are told (events/proto/routes.proto). It is given the states of the log, and says what
// has changed. A change of a task or service costs work for that service only. One owner, no threads.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/route/route_files.h"
#include "events/proto/routes.pb.h"
#include "events/views/object.h"
#include "events/views/view.h"

namespace skein::plan {

class RouteUpdates {
 public:
  using ReadPayload = std::function<Result<Payload>(const std::string& digest)>;
  explicit RouteUpdates(ReadPayload read) : read_{std::move(read)} {}

  void set_cluster(const Cluster& cluster);
  void set_node(const Node& node, bool removed);
  void set_object(const Object& object, bool removed);  // networks, secrets, configs and certificates; ignores others
  // True: it had no routes before, so its tasks are not known.
  bool set_service(const ServicePtr& service, bool removed);
  void set_task(const TaskPtr& task, const SpecPtr& spec, bool removed);

  RouteChanges take();         // what has changed since the last call
  RouteChanges whole() const;  // as of the last take()
  bool has_routes() const { return !told_.empty(); }
  // `closed`: tasks that refuse connections, by the key of the route.
  std::vector<RouteProblem> problems(const std::map<std::string, std::set<std::string>>& closed = {}) const;
  std::vector<RouteProblem> problems_without_entry_node() const;  // one for each route

  // For how long requests in progress may delay the stop of this task. 0: it has had none from an entry node.
  std::int64_t drain_limit_ns(const std::string& task_id) const;
  const std::string* service_of(const std::string& task_id) const;  // null: the task does not run behind a route

 private:
  using FileName = std::pair<Aggregate, std::string>;
  struct RoutedService {
    ServicePtr service;
    std::vector<RouteSpec> routes;                             // none: it is kept until its tasks have ended
    std::map<std::string, std::pair<TaskPtr, SpecPtr>> tasks;  // that run
    std::int64_t drain_ns = 0;
    std::vector<std::string> keys;  // in told_
    std::vector<FileName> files;    // in file_users_
  };

  void rebuild(const std::string& service_id, RouteChanges& changes);
  void watch_files(const std::string& service_id, RoutedService& known);
  EntryRoute entry_route(const RoutedService& known, const RouteSpec& route);
  void add_targets(const RoutedService& known, EntryRoute& entry) const;
  Result<void> add_file(const RouteFile& file, EntryRoute& entry) const;
  void count_hosts(const RouteSpec& route, int difference);
  void rebuild_certificate(const std::string& host, RouteChanges& changes);

  ReadPayload read_;
  EntrySettings settings_;
  std::map<std::string, NodeStatus::State> unreachable_nodes_;
  std::set<std::string> ordered_hosts_;
  std::map<FileName, std::string> contents_;  // digests of payloads, also of certificates
  std::map<FileName, std::set<std::string>> file_users_;
  std::map<std::string, RoutedService> services_;
  std::map<std::string, std::string> service_by_task_;
  std::map<std::string, int> secure_hosts_;  // the number of routes with HTTPS that have each

  std::map<std::string, EntryRoute> told_;  // by key
  std::map<std::string, std::string> told_certificates_;
  std::map<std::string, std::string> problems_;  // by key
  bool has_new_settings_ = false, has_new_orders_ = false;
  std::set<std::string> changed_services_, changed_hosts_;
};

bool has_news(const RouteChanges& changes);
// Messages of about `bytes` each. All but the last have `more`.
std::vector<RouteChanges> in_parts(RouteChanges changes, std::size_t bytes);

}  // namespace skein::plan
