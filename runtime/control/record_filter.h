// RecordFilter: picks the events that somebody asked to see out of a stream of records.
//
// Filters are "key=value": values of one key are alternatives, keys must all hold. Keys:
//   type       "TaskObserved"; a trailing * takes what begins so ("Task*")
//   aggregate  the name of a kind in events/views/aggregates.cpp: log, cluster, node, service ...
//   id         of the aggregate;  principal, via, command, kind, reason: of the record's origin (record_json.h)
//   service    id, unique-enough prefix (4 digits or more) or name: events of the service and of its tasks
//   node       id, prefix or hostname: events of the node and of the tasks that were given to it
// Whose tasks are whose is learned from the records themselves, so every record must be fed, in order, from the point
// that `seed` showed. A task's creation and its later events are then found even when the service has been removed
// since. Threads: one.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/store/event_log.h"
#include "events/views/terms.h"
#include "events/views/view.h"

namespace skein {

class RecordFilter {
 public:
  // invalid: "invalid filter 'x'".
  static Result<RecordFilter> parse(const std::vector<std::string>& filters);

  bool takes_all() const { return wanted_.empty(); }
  std::string text() const;  // equal filters have the same
  TermQuery terms() const;   // what every record that passes has
  bool needs_seed() const { return wanted_.contains("service") || wanted_.contains("node"); }
  void seed(const View& view);

  // Which of the record's events were asked for, in order; 0 is its first.
  std::vector<int> events_of(const Record& record);
  // A record with the events asked for, the very same if those are all; nullptr if there are none.
  RecordPtr pick(const RecordPtr& record);

 private:
  struct Owned {
    std::string service_id, node_id;
  };
  void learn(const Event& event);
  bool holds(const Record& record, const Event& event) const;
  bool is_of_service(const Event& event, const std::set<std::string>& values) const;
  bool is_of_node(const Event& event, const std::set<std::string>& values) const;

  std::map<std::string, std::set<std::string>> wanted_;
  std::map<std::string, Owned> tasks_;            // those alive, learned
  std::map<std::string, std::string> services_;   // id -> name; all ever met
  std::map<std::string, std::string> hostnames_;  // node id -> hostname
  std::vector<std::string> reaped_;               // tasks to forget after the record
};

// Shows the filter the state just before `from`, or the newest if the log ends before. Returns that state's index: feed
// the filter every record after it.
Result<LogIndex> seed_filter(Gateway& gateway, RecordFilter& filter, LogIndex from);

}  // namespace skein
