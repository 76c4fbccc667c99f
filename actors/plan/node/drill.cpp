#include "actors/plan/node/drill.h"

#include <algorithm>

#include "events/domain/spec/volume_options.h"
#include "events/domain/spec/ways_out.h"

namespace skein::plan {
namespace {

template <class List, class Predicate>
void drop_from_task(List& list, const Predicate& is_dropped) {
  list.erase(std::remove_if(list.begin(), list.end(), is_dropped), list.end());
}

void isolate_mounts(ContainerSpec& container) {
  drop_from_task(*container.mutable_mounts(), [](const Mount& mount) {
    return mount.type() == Mount::BIND && service::may_contain_socket(mount.source());
  });
  for (Mount& mount : *container.mutable_mounts()) {
    if (mount.type() == Mount::BIND) {
      mount.set_read_only(true);
      mount.clear_propagation();
    }
    const bool is_plain =
        mount.volume_options().empty() && (mount.volume_driver().empty() || mount.volume_driver() == "local");
    if (mount.type() != Mount::VOLUME || is_plain || volume::names_driver(mount)) continue;
    mount.set_volume_driver("local");
    mount.clear_volume_options();
    mount.clear_volume_subpath();  // an empty volume has no folders
  }
}

}  // namespace

// The leader chooses addresses on overlays only. The other networks are the machine's own, or lead to its LAN.
void isolate(AssignedTask& task) {
  task.set_is_isolated(true);
  drop_from_task(*task.mutable_networks(), [](const TaskNetwork& network) { return network.addresses().empty(); });
  task.clear_node_networks();
  drop_from_task(*task.mutable_endpoint()->mutable_ports(),
                 [](const PortConfig& port) { return port.publish_mode() == PortConfig::HOST; });
  TaskSpec& spec = *task.mutable_spec();
  isolate_mounts(*spec.mutable_container());
  if (!spec.log_driver().name().empty() && service::keeps_logs_on_node(spec.log_driver())) return;
  spec.mutable_log_driver()->Clear();  // without a name, the daemon's default would apply
  spec.mutable_log_driver()->set_name("json-file");
}

bool is_outside_drill(const Node& node, const std::string& leader_id, std::uint64_t drill_since) {
  return node.id() != leader_id && node.description().tls().issued_term() < drill_since;
}

}  // namespace skein::plan
