// CatalogState: this node's copy of the catalog, built from the leader's messages (events/proto/catalog.proto).
//
// Clients wait for topics: a service, a node, all nodes, the list of services, or everything. Each topic has an
// index that increases only when its content changes; receiving the same content again, for example from a new
// leader, does not change it. A new index is higher than all earlier ones. A removed service keeps the index of
// its removal, so that clients can wait for its return; of more than kGoneMax such names, only the highest index
// is kept. Names of services and nodes are case-insensitive. Pointers are valid until the next apply(). Threads:
// one.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/proto/catalog.pb.h"

namespace skein::catalog {

struct KnownNode {
  CatalogNode shown;
  std::uint64_t created = 0, modified = 0;  // indexes
  std::set<std::string> containers;         // ids
};
struct KnownContainer {
  CatalogContainer shown;
  std::uint64_t created = 0, modified = 0;
};

// One published port of one container.
struct Instance {
  const KnownNode* node = nullptr;
  const KnownContainer* container = nullptr;
  const CatalogService* service = nullptr;

  std::string id() const;
  const std::string& address() const { return service->address().empty() ? node->shown.addr() : service->address(); }
  bool passing() const { return node->shown.ready() && container->shown.passing(); }
};

inline const std::string kEverything{};
inline const std::string kAllNodes{"nodes"};
inline const std::string kServiceNames{"services"};  // the list of services with their tags
std::string topic_of_service(const std::string& name);
std::string topic_of_node(const std::string& name);

class CatalogState {
 public:
  static constexpr std::size_t kGoneMax = 10'000;

  // Applies a complete catalog or changes to it. A message in several parts is applied with its last part. Returns the
  // topics that have changed.
  std::set<std::string> apply(const CatalogChanges& changes);

  bool is_known() const { return floor_ > 0; }  // a complete catalog was received
  std::uint64_t index_of(const std::string& topic) const;
  std::uint64_t told() const { return told_; }  // the leader's newest index, which may have changed no topic
  const std::string& leader_id() const { return leader_id_; }

  // Sorted by name.
  std::vector<std::string> service_names() const;
  std::vector<const KnownNode*> nodes() const;
  // Sorted by the node's name and their own id, as Consul does.
  std::vector<Instance> instances_of(const std::string& service) const;
  std::vector<Instance> instances_on(const KnownNode& node) const;
  const KnownNode* node_named(const std::string& name) const;
  const KnownNode* node_with_id(const std::string& id) const;

 private:
  struct KnownService {
    std::string name;  // in its first spelling
    std::set<std::string> containers;
  };
  using Tags = std::set<std::string>;

  void fold(const CatalogChanges& changes);
  void forget_others(const CatalogChanges& complete);
  void forget_unlisted(const CatalogChanges& report);
  void set_node(const CatalogNode& node);
  void node_gone(const std::string& id);
  CatalogContainer with_known_services(CatalogContainer container) const;
  void set_container(const CatalogContainer& container);
  void container_gone(const std::string& id);
  void touch_node(const KnownNode& node);
  void touch_services(const KnownContainer& container);
  void touch(const std::string& topic);
  void note_names();
  void sweep_topics();
  Tags tags_of(const std::string& key) const;

  CatalogChanges partial_;  // parts of an incomplete message
  std::map<std::string, KnownNode> nodes_;
  std::map<std::string, std::string> node_ids_;  // by name in lower case
  std::map<std::string, KnownContainer> containers_;
  std::map<std::string, KnownService> services_;  // by name in lower case
  std::map<std::string, std::uint64_t> topics_;
  std::uint64_t told_ = 0;
  std::uint64_t floor_ = 0;  // index of topics that have none of their own
  std::string leader_id_;

  // Used during apply().
  std::uint64_t index_ = 0;
  std::set<std::string> touched_;
  std::map<std::string, Tags> tags_before_;  // tags before the change, by changed service; empty: it did not exist
};

}  // namespace skein::catalog
