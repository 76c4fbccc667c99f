// NodeEntry: keeps this node's HAProxy as the leader wants it, and reports what it serves (actors/ports/entry_proxy.h).
//
// No process runs while the node has no routes. One that an earlier daemon has started keeps serving, and is reloaded
// when the leader is heard. Threads: any; a pool with one place owns the state.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "actors/ports/entry_proxy.h"
#include "runtime/entry/haproxy_process.h"
#include "runtime/entry/port_probes.h"
#include "runtime/entry/proxy_plan.h"
#include "runtime/entry/request_log.h"
#include "runtime/system/watcher.h"
#include "runtime/system/work_pool.h"

namespace skein::entry {

class NodeEntry final : public EntryProxy {
 public:
  // `requests` outlives it.
  NodeEntry(const std::string& exec_root, RequestLog& requests) : haproxy_{exec_root, gate_}, requests_{requests} {}
  ~NodeEntry() override;
  NodeEntry(const NodeEntry&) = delete;
  NodeEntry& operator=(const NodeEntry&) = delete;
  NodeEntry(NodeEntry&&) = delete;
  NodeEntry& operator=(NodeEntry&&) = delete;

  void report_to(Report report) override;
  void apply(std::shared_ptr<const RouteChanges> changes) override;
  void clear() override;

 private:
  void queue_sync();
  void sync();
  Result<void> carry_out(const ProxySteps& steps);
  Result<void> run_commands(const ProxySteps& steps);
  Result<void> load();
  void watch_master();
  void look();
  void look_after(std::chrono::milliseconds pause);
  std::set<std::string> find_busy(const Workers& workers);
  void count_traffic(const Workers& workers, RouteReport& report);
  void count_routes(const Workers& workers, RouteReport& report);
  std::string problem() const;

  Gate gate_;
  HaproxyProcess haproxy_;
  RequestLog& requests_;
  std::uint64_t dropped_lines_ = 0;  // of the current worker, at the last count
  ProxyPlan plan_;
  TrafficMeter meter_;
  std::map<std::string, RouteTraffic> backends_;  // their counters at the last look; one that is missing begins anew
  std::chrono::steady_clock::time_point next_count_;
  bool has_requests_ = false;  // the last count has found some, or is outdated
  PortProbes probes_;
  Report report_;
  std::uint64_t told_ = 0;           // number of the last changes in this session
  std::uint64_t served_ = 0;         // of those that were carried out or have failed
  std::uint64_t silent_worker_ = 0;  // after its replacement, each question to it would wait in vain
  bool is_loaded_ = false;           // HAProxy has plan_.content()
  bool sync_queued_ = false;
  std::uint64_t timer_ = 0;  // number of the one that counts
  std::chrono::milliseconds retry_{0};
  pid_t watched_ = 0;
  std::set<std::string> shrunk_;  // backends in which a server that is no target may exist
  bool looks_everywhere_ = true;  // also in backends that an earlier daemon has made
  std::string failure_;
  std::map<std::string, std::string> refused_certificates_;  // why, by host
  std::string last_report_;                                  // serialised
  Watcher watcher_;
  WorkPool owner_{1};
};

// For `skeind cleanup`.
void end_entry_proxy(const std::string& exec_root);

}  // namespace skein::entry
