// RecordFilter: picks the events that somebody asked to see out of a stream of records.
//
// Filters are "key=value": values of one key are alternatives, keys must all hold. Keys:
//   type       "TaskObserved"; a trailing * takes what begins so ("Task*")
//   aggregate  the name of a kind in events/views/aggregates.cpp: log, cluster, node, service ...
//   id         of the aggregate;  command: the id of a command. Both may be prefixes (4 characters or more)
//   principal  "root (uid 0)", "root", "alice (uid 1000) as root (uid 0)";  via: "skein/0.3.0", "skein"
//   kind, reason   of the record's origin (record_json.h)
//   by         "people": commands and accesses of users (is_done_by_person)
//   service    id, prefix or name: events of the service and of its tasks, and accesses to them
//   node       id, prefix or hostname: events of the node and of the tasks that were given to it, and accesses on it
//   secret     id, prefix or name: events of the secret, of services and tasks that have it, and accesses to these
//   stack      name: events of its services, tasks, networks, secrets and configs, and accesses to them
//   object     id, prefix or name of anything, also of a container, an image, a volume or a setting. Includes the tasks
//              of a service
// The last five need to know the cluster (filter_objects.h), so every record must be fed, in order, from the point
// that `seed` showed. Threads: one.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/store/event_log.h"
#include "events/views/terms.h"
#include "events/views/view.h"
#include "runtime/history/filter_objects.h"

namespace skein {

class RecordFilter {
 public:
  // invalid: "invalid filter 'x'".
  static Result<RecordFilter> parse(const std::vector<std::string>& filters);

  bool takes_all() const { return wanted_.empty(); }
  std::string text() const;  // equal filters have the same
  TermQuery terms() const;   // what every record that passes has
  bool needs_seed() const { return needs_seed_; }
  void seed(const View& view) { objects_.seed(view); }

  // Which of the record's events were asked for, in order; 0 is its first.
  std::vector<int> events_of(const Record& record);
  // A record with the events asked for, the very same if those are all; nullptr if there are none.
  RecordPtr pick(const RecordPtr& record);

 private:
  enum class Key : unsigned char;
  bool holds(Key key, const FilterValues& values, const Origin& origin, const Event& event) const;

  std::map<Key, FilterValues> wanted_;
  bool needs_seed_ = false;
  FilterObjects objects_;
};

// Shows the filter the state just before `from`, or the newest if the log ends before. Returns that state's index: feed
// the filter every record after it.
Result<LogIndex> seed_filter(Gateway& gateway, RecordFilter& filter, LogIndex from);

}  // namespace skein
