// CatalogUpdates: the changes of the catalog (events/proto/catalog.proto) for the nodes that follow it, computed from
// the log and from the nodes' reports of their standalone containers.
//
// A task is listed while it is to run and has a published port: as passing when it runs (and is healthy), as critical
// until its health check has succeeded. Reports are kept whether or not a node follows the catalog. The state from the
// log is dropped when the last follower leaves, and read again for the next one.
// A report applies to the node that sent it only, and is limited to kReportedMax containers of kContainerBytesMax, and
// as many images.
// Cost: proportional to the changes; if a service's labels or a node's name change, all their tasks do.
// One owner, no threads.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/proto/catalog.pb.h"
#include "events/views/view.h"

namespace skein::plan {

class CatalogUpdates {
 public:
  static constexpr std::size_t kReportedMax = 10'000;
  static constexpr std::size_t kContainerBytesMax = 64 * 1024;

  void set_cluster(const Cluster& cluster);
  void set_node(const Node& node);
  void node_gone(const std::string& id);
  void set_service(const Service& service);
  void service_gone(const std::string& id);
  void set_task(const Task& task, const SpecPtr& spec);
  void task_gone(const std::string& id);
  void reported(const std::string& node_id, const CatalogReport& report);
  void forget_log();

  // The changes since the last call. The caller sets index and leader_id, here and in whole().
  CatalogChanges take();
  // The whole catalog. REQUIRES that take() has returned all changes.
  CatalogChanges whole() const;

 private:
  struct KnownNode {
    CatalogNode shown;  // without its name in the catalog
    std::string hostname;
    std::int64_t created_at_ns = 0;
  };
  struct KnownService {
    std::vector<std::pair<std::string, std::string>> labels;
    std::vector<PortConfig> ports;  // published through the routing mesh
    std::set<std::string> tasks;
  };
  struct KnownTask {
    CatalogContainer shown;  // without services
    std::string service_id;
    std::vector<PortConfig> host_ports;
    SpecPtr spec;
    bool has_check = false;  // of the service; an image may have one, too
  };

  void rename_nodes(const std::string& hostname);
  std::string name_of(const std::string& node_id, const KnownNode& node) const;
  CatalogNode as_told(const std::string& id, const KnownNode& node) const;
  CatalogContainer as_told(const KnownTask& task) const;
  const CatalogImage* image_of(const KnownTask& task) const;  // null: it sets nothing
  void forget_report(const std::string& node_id, const std::string& key);
  void first_report(const std::string& node_id);
  void images_are(const std::string& node_id, const CatalogReport& report);

  bool has_service_names_ = false;  // the setting catalog.service-names
  std::map<std::string, KnownNode> nodes_;
  std::map<std::string, std::set<std::pair<std::int64_t, std::string>>> hostnames_;  // by host name: creation, id
  std::map<std::string, KnownService> services_;
  std::map<std::string, KnownTask> tasks_;
  std::map<std::string, std::set<std::string>> tasks_on_;                    // ids by node
  std::map<std::string, std::map<std::string, CatalogContainer>> reported_;  // by node and key
  std::map<std::string, std::map<std::string, CatalogImage>> images_;        // by node and task
  std::set<std::string> new_nodes_, new_tasks_;                              // since take(): added, changed or removed
  std::set<std::pair<std::string, std::string>> new_reports_;                // likewise, by node and key
  std::set<std::string> new_reporters_;                                      // nodes with a first report since take()
  std::set<std::string> listed_;                                             // tasks that followers know, with services
};

bool has_news(const CatalogChanges& changes);

// Splits `changes` into parts of about `bytes_max` at most. All parts but the last have `more` set.
std::vector<CatalogChanges> in_parts(CatalogChanges changes, std::size_t bytes_max);

}  // namespace skein::plan
