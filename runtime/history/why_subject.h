// WhySubject: the object that why() explains, as one state shows it, with where to look for its records. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/history/why_facts.h"
#include "runtime/query/joins.h"

namespace skein {

// How far a service is, and one task that shows why it is not further.
struct ServiceStanding {
  // The first that applies to any of its slots.
  enum class Lack : unsigned char { waits, not_restarted, restarts, node_down, starts, no_node, no_task, none };
  ServicePtr service;
  ServiceCounts counts;
  Lack lack = Lack::none;
  KnownTask witness = {};  // without a lack: a successor that waits, if there is one
  // Of a global service: nodes that meet its constraints, but have no task because they are not ready and active.
  std::vector<NodePtr> omitted = {};
  std::size_t outdated = 0;  // tasks that run an older spec, although the update has ended
  NodePtr paused_node = {};  // one that has such a task of a global service
  std::size_t images = 0;    // different images that its running specs have had under one name and architecture
};

struct WhySubject {
  Aggregate kind = Aggregate::unknown;  // unknown: a stack
  std::string id = {}, name = {};
  std::uint64_t index = 0;  // of the state
  std::int64_t created_at_ns = 0;
  std::vector<std::uint64_t> known = {};     // records that are part of the answer
  std::uint64_t last = 0;                    // the last that changed it
  std::set<std::string> related = {};        // ids whose events matter
  std::vector<std::uint64_t> removals = {};  // the record that removed it; of a stack, those of its parts

  KnownTask task = {};
  bool is_on_lost_node = false;  // that task
  bool is_delayed = false;       // its restart delay has not passed
  NodePtr node = {};
  StatePtr<ClusterVolume> volume = {};         // null for a plain one
  std::vector<VolumeHome> homes = {};          // of a plain one
  std::optional<VolumeMove> move = {};         // of either
  std::vector<ServiceStanding> services = {};  // itself, or those of the stack
  std::vector<std::string> users = {};         // the services that use a secret, config, network or volume, by name
};

// Refused: not_found and invalid with Docker's texts; invalid for a kind that cannot be explained.
Result<WhySubject> subject_in(const View& view, control::Kind kind, const std::string& typed);
Result<WhySubject> stack_in_view(const View& view, const std::string& name);

}  // namespace skein
