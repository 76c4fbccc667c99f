// NodeCatalog: connects this node to the catalog. It reports to the leader what is not in the log: this machine's
// running standalone containers with published ports, and what the images of its tasks set for the catalog. If the
// node serves the catalog (skeind --catalog-addr, --catalog-dns), it passes on the leader's changes, or, outside a
// swarm, its own containers.
//
// Threads: any.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "actors/ports/catalog_feed.h"
#include "runtime/catalog/catalog.h"
#include "runtime/containers/container_directory.h"
#include "runtime/node/daemon_config.h"
#include "runtime/system/mutex.h"

namespace skein {

class NodeCatalog final : public CatalogFeed {
 public:
  struct Parts {
    const ContainerDirectory& containers;
    std::function<CatalogNode()> describe;               // describes this node while it is not in a swarm
    std::unique_ptr<catalog::Catalog> served = nullptr;  // null: this node does not serve the catalog
  };
  explicit NodeCatalog(Parts parts);

  // A change of a container; see ContainerDirectory::OnChange.
  void changed(const ContainerRecord* before, const ContainerRecord* after);
  void read_containers();  // call it once changed() is connected, to add existing containers

  bool follows() const override { return parts_.served != nullptr; }
  void told(std::shared_ptr<const CatalogChanges> changes) override;
  void leader_lost() override;
  void alone() override;
  void joined(const std::string& node_id) override;
  CatalogReport own_containers() const override;
  void report_to(Report report) override;

 private:
  void follow(const std::string& id, const CatalogContainer& now) REQUIRES(mutex_);
  void follow_image(const std::string& id, const CatalogImage& now) REQUIRES(mutex_);
  void show_own() REQUIRES(mutex_);

  const Parts parts_;
  mutable Mutex mutex_;
  std::map<std::string, CatalogContainer> own_ GUARDED_BY(mutex_);  // by container id
  std::map<std::string, CatalogImage> images_ GUARDED_BY(mutex_);   // likewise, of tasks
  Report report_ GUARDED_BY(mutex_);
  bool alone_ GUARDED_BY(mutex_) = false;
  std::uint64_t index_ GUARDED_BY(mutex_) = 0;  // of the catalog while this node is not in a swarm
};

// Has no services if the container does not run or publishes no port.
CatalogContainer catalog_entry(const ContainerRecord& container);

// Empty if the container is not that of a running task with published ports, or if its image sets nothing.
CatalogImage image_entry(const ContainerRecord& container);

// The catalog's entry for a node that is not in a swarm.
CatalogNode lone_node(const std::string& engine_id, const std::string& hostname);

// Serves the catalog with DNS at the address of --catalog-dns, which must be on the loopback, because clients need no
// password, and with HTTP on `listening` unless that is negative. Null: the configuration has no catalog.
Result<std::unique_ptr<catalog::Catalog>> serve_catalog(const DaemonConfig& config, int listening);

}  // namespace skein
