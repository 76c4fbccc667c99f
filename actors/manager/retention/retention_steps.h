// The blocking steps by which a manager archives and drops its oldest records (docs/dev/design/retention.md).
//
// Each step begins from what is stored and may be repeated, so a crash at any point only repeats work. A record is
// dropped only by move_beginning(), after prepare_retention() has found it in the archive, if one is set.
// Threads: any, one step at a time. Errors: those of the log and the archive; nothing is dropped then.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/manager/past/past_reader.h"
#include "actors/manager/retention/retention_plan.h"

namespace skein {

struct RetentionParts {
  std::string node_id;
  RetentionRules rules;
  std::shared_ptr<EventLog> log;
  std::shared_ptr<SegmentStore> segments;  // null: there are none
  std::shared_ptr<const PastReader> past;
  std::function<std::vector<std::uint64_t>()> signed_sizes;  // of the heads that this manager has signed; may be empty
};

struct RetentionFacts {
  ClusterPtr cluster;
  std::vector<TimeSetBack> set_back;
  LogIndex committed = {};
  WallTime now = {};
  LogIndex moved_to = {};  // by the last call of move_beginning() that has succeeded in this process
  bool decides = false;    // this manager may propose to drop more
  std::string value_key_payload = {};
};

struct RetentionStep {
  enum class Kind : std::uint8_t {
    rest,     // nothing is to be done
    wait,     // for older records from other managers
    fetch,    // the beginning has to come from another manager
    move,     // the records up to `to` can be dropped here
    propose,  // `proposal` can be logged
  };
  Kind kind = Kind::rest;
  LogIndex to = {};
  std::vector<std::uint64_t> head_sizes = {};  // rising
  RecordsDropped proposal = {};
  std::string damage = {};  // for `fetch`: why the stored beginning cannot be read; empty: there is none
};

// Whether this manager has dropped what was decided. Does not block.
bool is_at_decided_beginning(const RetentionParts& parts, const RetentionFacts& facts);

// Finds the next step, and writes the archive for it. Does not change the log.
Result<RetentionStep> prepare_retention(const RetentionParts& parts, const RetentionFacts& facts);

// Stores the state at step.to as the beginning, then drops older snapshots, records and segments. REQUIRES: no other
// thread saves or drops snapshots meanwhile.
Result<void> move_beginning(const RetentionParts& parts, const RetentionStep& step, const DroppedRecords& decided);

// All but the error, which only the retention actor knows. Reads a few records.
LogStatus log_status_of(const RetentionParts& parts, const RetentionFacts& facts);

}  // namespace skein
