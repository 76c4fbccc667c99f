// Reads what HAProxy answers to `show proc`, `stat` and `info`, and turns its counters into increments. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/proto/routes.pb.h"

namespace skein::entry {

struct Workers {
  std::uint64_t reloads = 0;  // of the master, failed ones included
  std::uint64_t current = 0;  // process ids
  std::vector<std::uint64_t> old;
};
std::optional<Workers> parse_workers(std::string_view answer);  // nullopt: there is no worker yet

struct ServerCounters {
  std::string backend;
  std::string server;
  std::uint64_t active = 0;  // requests in progress
  std::uint64_t requests = 0;
  std::uint64_t failed = 0;      // answers 5xx, and attempts without an answer
  std::uint64_t unanswered = 0;  // of `active`; the others are streams and WebSockets
  std::uint64_t answer_ms = 0;   // as in TaskTraffic
};
std::vector<ServerCounters> parse_servers(std::string_view answer);  // without those that hold requests

// What each backend has answered since its worker began, by the backend's name. The keys are not set.
std::map<std::string, RouteTraffic> parse_backends(std::string_view answer);

// From `show info`: the lines that the worker could not write to the pipe.
std::uint64_t parse_dropped_lines(std::string_view answer);

class TrafficMeter {
 public:
  // What the servers of one backend have done since the last call for it. The first call only notes the counters.
  std::vector<TaskTraffic> increments(const std::string& backend, const std::vector<ServerCounters>& now);
  void restart();  // a new worker counts from 0
  template <class Names>
  void keep_only(const Names& backends) {
    std::erase_if(last_, [&](const auto& each) { return !backends.contains(each.first); });
  }

 private:
  std::map<std::string, std::map<std::string, ServerCounters>> last_;
};

}  // namespace skein::entry
