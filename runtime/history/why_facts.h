// LogFacts: what one call of why() reads from the log: records, earlier states, names, and the cause of a decision.
//
// What cannot be read is nullptr, so that an explanation can say what it has. The caller asks afterwards whether the
// log has failed, or whether something was missing. One thread; blocks.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"

namespace skein {

inline constexpr std::size_t kStatesReadMax = 200;  // earlier states, for one call

struct KnownTask {
  TaskPtr task;  // nullptr: not known
  SpecPtr spec;
};

// A condition of events/proto/cause.proto, and where it is known to hold.
struct CauseQuestion {
  Cause::Kind kind = Cause::UNKNOWN;
  std::string object = {};
  std::string service_id = {};
  std::uint64_t revision = 0;
  std::uint64_t position = 0;
};

struct FoundCause {
  Cause::Kind kind = Cause::UNKNOWN;
  std::string object = {};
  std::string service_id = {};
  RecordPtr record = {};  // nullptr: there is none, or it cannot be read
};

class LogFacts {
 public:
  // `upto`: the moment that is explained. Later records are not used.
  LogFacts(Gateway& gateway, std::uint64_t upto, const std::function<bool()>& gone)
      : gateway_{gateway}, upto_{upto}, gone_{gone} {}

  RecordPtr record(std::uint64_t index);
  // The records from `first` to `last` that have an event with this id.
  std::vector<RecordPtr> records_about(const std::string& id, std::uint64_t first, std::uint64_t last);
  RecordPtr last_with(Event::BodyCase type, const std::string& id);  // the newest record with such an event
  std::uint64_t first_since(std::int64_t at_ns);                     // the oldest record if that time was dropped

  NodePtr node_at(std::uint64_t index, const std::string& id);
  KnownTask task_at(std::uint64_t index, const std::string& id);
  // Those of a waiting task that no ready and active node meets, at the moment that is explained.
  std::vector<std::string> unmet_constraints(const Task& task);
  TaskStatus shown_status(const Task& task);  // for a reader, with a digest in place of an error
  // Also of removed objects; a short id if the name is not known. `seen_at`: a record at which it existed, or 0.
  std::string name_of(Aggregate kind, const std::string& id, std::uint64_t seen_at = 0);
  std::string name_of(const KnownTask& known);  // "web.1", "agent.node2"

  FoundCause find(const CauseQuestion& question);
  // Of the decision about `task`, which is nullptr if it is about the service. REQUIRES decision.origin().has_cause().
  FoundCause cause_of(const Record& decision, const std::string& service_id, const Task* task);

  const std::optional<Refusal>& failure() const { return failure_; }
  bool met_dropped_records() const { return dropped_; }
  bool gave_up() const { return states_read_ > kStatesReadMax; }

 private:
  void note(const Refusal& refusal);
  bool read_state(std::uint64_t index, bool with_tasks, const std::function<void(const View&)>& reader);
  std::uint64_t removal(control::Kind kind, const std::string& id);
  std::uint64_t onset(const CauseQuestion& question);
  std::string implied_object(const Record& decision, const Task& task);
  TaskPtr newest_in_slot(std::uint64_t index, const Task& successor);
  FoundCause latest_needed(FoundCause latest, const Record& creation, const Task& task);

  Gateway& gateway_;
  const std::uint64_t upto_;
  const std::function<bool()>& gone_;
  std::map<std::uint64_t, RecordPtr> records_;
  std::map<std::string, std::string> names_;
  std::size_t states_read_ = 0;
  std::optional<Refusal> failure_;
  bool dropped_ = false;
};

const Event* first_event_of(const Record& record, const std::string& id);  // the first; nullptr: none

}  // namespace skein
