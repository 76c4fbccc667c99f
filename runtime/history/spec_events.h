// Reads the events that change specs from the log, and folds them for single objects, without a View.
//
// Threads: each object has one; calls block. Errors: those of the Gateway; unavailable if the asker has gone.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/proto/changes.pb.h"
#include "events/proto/control.pb.h"
#include "runtime/query/spec_state.h"

namespace skein {

struct SpecReader {
  Gateway& gateway;
  std::optional<std::string> value_key;  // see hiding()
  std::function<bool()> gone;

  Result<SpecState> state_at(const control::Moment& at) const;  // unset: now
  Result<SpecState> state_at(LogIndex index) const;             // 0: the empty state
  // The parts of `within` in which a record may have one of these types and one of these terms. In order, and none
  // longer than kSpecPartRecords.
  Result<std::vector<LogRange>> parts_with(const std::vector<int>& types, std::vector<Term32> terms,
                                           LogRange within) const;
  // Visits the events that are not about tasks, in order, with erased values as a View has them.
  using Visit = std::function<void(const Record&, const Event&)>;
  Result<void> each_event(LogRange range, const Visit& visit) const;
};
inline constexpr std::uint64_t kSpecPartRecords = 4096;

class SpecFold {
 public:
  struct Step {
    Object before, after;  // one is empty if the event creates or removes the object
  };
  explicit SpecFold(const SpecReader& reader) : reader_{reader} {}

  void begin_with(const SpecState& state);
  // REQUIRES: the event has an aggregate other than `log` and `task`. nullopt: its object is not known.
  std::optional<Step> apply(const Record& record, const Event& event);
  // For the specs before and after this record. Networks that are not known yet are looked up in the state.
  CompareOptions options_at(LogIndex index);

 private:
  void learn_networks(const SpecState& state);
  std::string network_name(const std::string& id, LogIndex index);

  const SpecReader& reader_;
  std::unordered_map<std::string, Object> objects_;        // by id
  std::unordered_map<std::string, std::string> networks_;  // names by id, also of removed ones
};

ChangeAuthor author_of(const Record& record);

}  // namespace skein
