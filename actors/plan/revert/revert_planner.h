// RevertPlanner: one run of plan_revert(). Its parts:
//
//   revert_plan.cpp      which objects are concerned; what happens to networks, secrets, configs and nodes
//   revert_services.cpp  what happens to services, and which images they get
//   revert_order.cpp     the steps and their order; published ports
// Included by these files only. Pure; holds references to its input.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/network/port_table.h"
#include "actors/plan/revert/revert_plan.h"
#include "actors/plan/route/host_path_table.h"

namespace skein::plan {

class RevertPlanner {
 public:
  RevertPlanner(const RevertState& past, const RevertState& now, const RevertScope& scope, const RevertOptions& options)
      : past_{past}, now_{now}, scope_{scope}, options_{options} {}

  RevertDraft run();

 private:
  struct ServiceTarget {
    ServicePtr past;
    ServicePtr updated;  // the present service; null: it is created
    ServiceSpec spec;    // portable
    bool is_canary = false;
  };

  template <class Ptr>
  void select(Aggregate kind, const RevertState::ByName<Ptr>& past, const RevertState::ByName<Ptr>& now);
  void select_dependencies();
  bool exists(const ObjectName& object) const;
  RevertItem& add_item(const ObjectName& object, RevertPart::Action action);
  void add_fields(RevertItem& item, const google::protobuf::Message& now, const google::protobuf::Message& past) const;
  bool has_action(const ObjectName& object, RevertPart::Action action) const;
  void plan_network(const std::string& name);
  void find_networks_in_the_way();
  void plan_file(const ObjectName& object);
  bool is_same_data(const std::string& one, const std::string& other) const;
  std::string content_for(const ObjectName& object, const std::string& past_content) const;
  void find_older_contents(const Service& past);
  void note_other_users();
  void plan_node(const std::string& id);

  void plan_service(const std::string& name);
  bool has_changed_outside(const ObjectName& object) const;
  ServiceSpec wanted_spec(const Service& past, const ServiceSpec& present) const;
  bool returns_to_canary(const ServiceTarget& target) const;
  void choose_image(ServiceSpec& wanted, const ServiceSpec* present) const;
  bool may_start_other_image(const ServiceSpec& present, const ServiceSpec& wanted, const ExactImage& image) const;
  std::string why_replaced(const ServiceSpec& present, const ServiceSpec& wanted) const;
  void add_service_notes(RevertItem& item, const ServiceTarget& target) const;
  void add_needed_image(const ServiceTarget& target);

  void order_steps();
  RevertStep& add_step(const std::string& name, const std::string& object_id, std::string expected);
  void add_removal(const ObjectName& object);
  void add_network_creations();
  void add_file_step(const ObjectName& object);
  void add_service_steps();
  bool add_with_old_ports(const ServiceTarget& target, PortTable& ports);
  void add_with_free_ports(const ServiceTarget& target, PortTable& ports);
  bool release_routes(const ServiceTarget& holder, const std::vector<const ServiceTarget*>& waiting, PortTable& ports);
  void release_ports(const ServiceTarget& target, PortTable& ports);
  void add_service_command(const ServiceTarget& target, const ServiceSpec& spec, const Endpoint& endpoint,
                           PortTable& ports);
  void add_node_step(const std::string& id);
  void await_old_tasks(std::size_t first_step);

  const RevertState& past_;
  const RevertState& now_;
  const RevertScope& scope_;
  const RevertOptions& options_;
  std::set<ObjectName> selected_;
  std::map<ObjectName, std::string> needed_by_;  // objects outside the scope: the first service that needs each
  std::map<ObjectName, RevertItem> items_;
  std::set<ObjectName> removed_first_;  // networks and files that must be gone before others are created
  std::set<ObjectName> restored_;       // files that stay and get another content
  std::map<ObjectName, std::set<std::string>> older_contents_;  // that a file gets first, so that services can pin them
  std::map<std::string, ServiceTarget> targets_;
  std::map<ObjectName, std::set<std::string>> users_;  // the present services of each network and file, by name
  std::set<std::string> stepped_;                      // services that an earlier step has updated
  HostPathTable places_;                               // after the steps so far
  RevertDraft draft_;
};

}  // namespace skein::plan
