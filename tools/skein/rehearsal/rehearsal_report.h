// What a rehearsal did to the tasks and volumes of its copy, for `skein rehearse` and `stack deploy --plan`.
// Threads: one.
#pragma once
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/views/view.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// Keys are the names of services.
struct RehearsalPicture {
  LogIndex index;
  StoragePtr storage;
  std::map<std::string, StatePtr<ClusterVolume>> volumes;      // by id
  std::map<std::string, std::set<std::string>> running;        // task ids
  std::map<std::string, std::set<std::string>> completed;      // the same of jobs, but not of cron jobs
  std::map<std::string, std::map<std::string, int>> waiting;   // how many for each reason
  std::map<std::string, std::size_t> outdated;                 // running tasks that a rollout has yet to replace
  std::map<std::string, std::string> routes;                   // the service of each host and path
  std::map<std::string, std::set<std::string>> route_options;  // by host and path: "allow=10.0.0.0/8"
  std::map<std::string, std::uint64_t> with_canary;            // the spec_version of each service that has the label
};

// Waits until the copy has logged nothing for 1.5 s, but at most 30 s: a rollout may take an hour.
using ReadCopy = std::function<void(const std::function<void(const View&)>&)>;
RehearsalPicture picture_at_rest(const Terminal& console, const ReadCopy& read);

struct RehearsalEffects {
  struct Tasks {
    std::size_t start = 0, stop = 0, later = 0;  // `later`: replaced after the rehearsal has ended
    bool lacks_canary = false;                   // the cluster would run one first
  };
  std::map<std::string, Tasks> tasks;  // only of services with any
  std::map<std::string, std::map<std::string, int>> waiting;
  std::vector<VolumeHome> left_behind;
  struct Move {
    std::string from, to;  // host names
  };
  std::map<std::string, Move> moves;                               // by the name of the volume
  std::map<std::string, std::string> routes;                       // the new service of a host and path; empty: none
  std::vector<std::pair<std::string, std::string>> route_options;  // of routes that stay: "loses allow=10.0.0.0/8"
};
RehearsalEffects effects_between(RehearsalPicture before, RehearsalPicture after);
// "web: 3 tasks start, 3 stop" and "web: 1 wait: no suitable node (...)".
void print_effects(Output& out, const RehearsalEffects& effects);

}  // namespace skein::cli
