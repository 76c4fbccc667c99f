// UsageSampler: measures this machine and its running containers every 15 s, and keeps their history.
//
// Whoever asks gets a sample that is at most a second old; it takes the place of the next regular one. Without
// containers a sample is taken once a minute. Threads: any but the event loop; one job at a time owns the state.
// Design: docs/dev/design/usage.md.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/containers/container_directory.h"
#include "runtime/node/usage/machine_counters.h"
#include "runtime/node/usage/usage_history.h"
#include "runtime/system/work_pool.h"

namespace skein {

struct ContainerSample {
  TaskUsage shown;  // names, and rates since the sample before
  Usage counters;
  std::string image, stack, node_id;
  std::int64_t pid = 0;
  WallTime started;
  std::uint64_t restarts = 0;
};
// Since the daemon began, on this node.
struct ServiceTally {
  std::string name;
  std::uint64_t restarts = 0, oom_kills = 0;
};
struct NodeSample {
  std::int64_t steady_ns = 0;
  MachineCounters machine;
  UsageFigures figures;
  std::map<std::string, ContainerSample> containers;  // by id
  std::vector<ServiceTally> services;
};

class UsageSampler {
 public:
  // The references outlive it.
  UsageSampler(const ContainerDirectory& containers, const LiveContainers& live, const Clock& clock,
               std::string data_root);
  ~UsageSampler();
  UsageSampler(const UsageSampler&) = delete;
  UsageSampler& operator=(const UsageSampler&) = delete;

  std::shared_ptr<const NodeSample> sample();  // blocks
  // Does not block; after stop(), `answer` is not called.
  void ask(const UsageRequest& request, std::function<void(NodeUsage)> answer);
  void stop();
  const std::string& data_root() const { return data_root_; }

 private:
  // A task restarts if the last one of its slot on this node had the same spec.
  struct SlotRuns {
    std::size_t spec_hash = 0;
    std::uint64_t restarts = 0;
  };
  struct ServiceRuns {
    ServiceTally tally;
    std::map<std::uint64_t, SlotRuns> slots;
    std::int64_t seen_ns = 0;
  };
  void note_start(const AssignedTask& task);
  void sample_later(std::chrono::seconds delay);
  void refresh();
  void take_sample();
  void add_container(const ContainerRecord& record, std::int64_t length_ns, NodeSample& into);
  NodeUsage usage_for(const UsageRequest& request);

  const ContainerDirectory& containers_;
  const LiveContainers& live_;
  const Clock& clock_;
  const std::string data_root_;
  std::shared_ptr<const NodeSample> last_;
  UsageHistory history_;
  std::map<std::string, ServiceRuns> services_;  // by id
  std::uint64_t timer_ = 0;                      // the one that counts
  WorkPool owner_{1};
  std::shared_ptr<void> subscription_;
};

// As `docker stats` counts: without the page cache that is not in use.
std::uint64_t working_set_bytes(const Usage& usage);

}  // namespace skein
