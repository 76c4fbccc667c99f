// FilterObjects: what the filters of the log need to know about the cluster at a record: the names of objects, their
// stacks, the secrets of services, and the service and node of each task.
//
// It starts from a View and learns from every later record, in order. Services and nodes are remembered after their
// removal, because events of their tasks follow. Threads: one.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "events/views/view.h"

namespace skein {

using FilterValues = std::set<std::string, std::less<>>;

class FilterObjects {
 public:
  void seed(const View& view);
  void learn(std::uint64_t index, const Event& event);  // before the questions about this event
  void end_record();

  // `values` are ids, prefixes of ids and names. What each key selects: record_filter.h.
  bool is_of_service(const Event& event, const FilterValues& values) const;
  bool is_of_node(const Origin& origin, const Event& event, const FilterValues& values) const;
  bool is_of_object(const Event& event, const FilterValues& values) const;  // the object itself, of any kind
  bool is_of_stack(const Event& event, const FilterValues& values) const;
  bool is_of_secret(const Event& event, const FilterValues& values) const;

 private:
  struct Facts {
    std::string stack;
    std::vector<std::pair<std::string, std::string>> secrets;  // id and name
  };
  using FactsPtr = std::shared_ptr<const Facts>;
  struct Known {
    Aggregate kind = Aggregate::unknown;
    std::string id, name;
    bool removed = false;
    FactsPtr now, previous;                      // `previous`: of the spec that a rollback returns to
    FactsPtr replaced;                           // of a service, by its last update or rollback
    std::map<std::uint64_t, FactsPtr> versions;  // of a service's specs
  };
  struct KnownTask {
    std::string service_id, node_id;
    FactsPtr facts;  // of the spec that it was created with
  };
  static FactsPtr facts_of(const Labels& labels);
  static FactsPtr facts_of(const ServiceSpec& spec);
  static bool is_called(const Known* object, const FilterValues& values);

  Known& add(Aggregate kind, const std::string& id, const std::string& name, FactsPtr facts);
  void seed_task(const Task& task, const View& view);
  void learn_service(std::uint64_t index, const Event& event);
  void learn_task(const Event& event);
  void learn_other(const Event& event);

  const Known* known(const std::string& id) const;
  const Known* typed_object(Aggregate kind, std::string_view typed) const;
  const KnownTask* task_of(const Event& event) const;
  const Known* object_of(const Event& event) const;
  bool is_of_kind(Aggregate kind, const Event& event, const FilterValues& values) const;
  bool has_facts(const Event& event, const std::function<bool(const Facts&)>& holds) const;

  std::map<std::string, Known, std::less<>> objects_;    // by id
  std::set<std::pair<std::string, std::string>> named_;  // name and id; includes all that are not removed
  std::unordered_map<std::string, KnownTask> tasks_;
  std::vector<std::string> ended_;  // tasks and objects to forget after the record
};

}  // namespace skein
