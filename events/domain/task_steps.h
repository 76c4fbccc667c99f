// TaskSteps: consecutive records that have only common events of tasks, read without making protobuf messages.
//
// Most records of a long log are of this kind, and a View folds them several times as quickly as parsed ones.
// All texts and bytes point into the serialised records. Threads: one.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "events/base/ids.h"
#include "events/domain/decision.h"
#include "events/proto/record.pb.h"

namespace skein {

// One event. The parts have the names and the meaning that they have in events.proto.
struct TaskStep {
  struct Created {
    std::string_view service_id;
    std::uint64_t spec_version, slot;
    std::string_view node_id;
    TaskState desired, state;
    std::uint64_t job_iteration;
    std::int64_t start_not_before_ns;
    std::string_view replaces;
  };
  struct Assigned {
    std::string_view node_id;
    std::string_view networks;  // serialised, as fields of a TaskAssigned
  };
  struct DesiredStateSet {
    TaskState desired;
  };
  struct Observed {
    std::string_view status;  // serialised
    TaskState state;          // of the status
    std::int64_t at_ns;       // likewise
  };
  struct Reaped {};

  std::string_view id;
  std::variant<Reaped, Created, Assigned, DesiredStateSet, Observed> body;
  // Of its record.
  RecordHead head;
  std::uint64_t term = 0;
  std::string_view digest;
};

struct TaskSteps {
  std::span<const TaskStep> steps;  // of whole records, in the order of the log; each record has at least one
};

class TaskStepReader {
 public:
  // False: only libprotobuf can read the record. It has a command id, another event, a rare field or another index,
  // or its bytes are damaged or not canonical (canonical_fields.h).
  bool add(LogIndex index, std::string_view digest, std::string_view canonical);
  // The records that were added since the last call. Valid until the next call of add().
  TaskSteps take() { return {{steps_.data(), std::exchange(count_, 0)}}; }

 private:
  bool is_origin_without_command(std::string_view bytes);

  std::vector<TaskStep> steps_;  // only grows, because a new entry costs as much as reading it
  std::size_t count_ = 0;        // of steps_ that are in use
  Origin origin_;                // reused for origins with rare fields
};

}  // namespace skein
