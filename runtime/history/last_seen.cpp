#include "runtime/history/last_seen.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>

#include "events/views/event_targets.h"

namespace skein {
namespace {

using LookAtRecord = std::function<void(const Record&)>;

constexpr std::array kPartsOfStacks{Aggregate::service, Aggregate::network, Aggregate::secret, Aggregate::config};

const std::string* name_given(const Event& event) {
  return event.has_node_joined() ? &event.node_joined().description().hostname() : created_name(event);
}

// Empty if the event creates no part of a stack.
std::string_view stack_given(const Event& event) {
  if (event.has_service_created()) return stack_in(event.service_created().spec().labels());
  if (event.has_network_created()) return stack_in(event.network_created().spec().labels());
  if (event.has_secret_created()) return stack_in(event.secret_created().spec().labels());
  return stack_in(event.config_created().spec().labels());
}

// Reads the matching ranges up to `end`. If the last range reaches `end`, sets `end` before that range, so that the
// next search does not read it again.
Result<void> search_where(Gateway& gateway, const TermQuery& query, LogIndex& end, const LookAtRecord& look,
                          const std::function<bool()>& gone) {
  const auto ranges = gateway.where(query, gateway.first_index());
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges) {
    const LogIndex last = std::min(range.last, end);
    const auto tail = gateway.tail(range.first);
    for (LogIndex at = prev(range.first); at < last && !gone();) {
      const auto records = tail->next(std::chrono::milliseconds{0});
      if (!records) return records.refusal();
      if (records->empty()) break;
      for (const RecordPtr& record : *records)
        if (LogIndex{record->index()} <= last) look(*record);
      at = LogIndex{records->back()->index()};
    }
    if (last == end) end = std::min(end, prev(range.first));
  }
  return {};
}

// Objects whose creation was dropped from the log are in the state with which it begins.
Result<void> look_at_beginning(Gateway& gateway, const std::function<void(const View&)>& reader) {
  const LogIndex first = gateway.first_index();
  return first.value() > 1 ? gateway.read_specs_at(Moment{prev(first)}, reader) : Result<void>{};
}

LogIndex end_of_search(Gateway& gateway, LogIndex upto) {
  gateway.read([&](const View& view) { upto = std::min(upto, view.index()); });
  return upto;
}

}  // namespace

Result<LogIndex> removal_of(Gateway& gateway, control::Kind kind, const std::string& typed, LogIndex upto,
                            const std::function<bool()>& gone) {
  const AggregateRow* row = aggregate_listed_as(kind);
  if (row == nullptr) return LogIndex{};
  LogIndex end = end_of_search(gateway, upto), found;
  std::set<std::string> named;
  const LookAtRecord look = [&](const Record& record) {
    for (const Event& event : record.events()) {
      const std::string* name = name_given(event);
      if (name != nullptr && *name == typed) named.insert(event.id());
      const bool by_id = typed.size() >= kIdPrefix && event.id().starts_with(typed);
      if (event.body_case() == row->removed_by && (by_id || named.contains(event.id())))
        found = std::max(found, LogIndex{record.index()});
    }
  };
  if (row->has_table()) {
    const auto begun = look_at_beginning(gateway, [&](const View& view) {
      for (const Object& object : view.objects(row->kind))
        if (object.name() == typed) named.insert(object.id());
    });
    if (!begun) return begun.refusal();
    TermQuery creations{{type_term(row->created_by)}};
    if (kind == control::SERVICES || kind == control::NODES) creations.push_back({term_of(row->name, typed)});
    if (auto done = search_where(gateway, creations, end, look, gone); !done) return done.refusal();
  }
  std::vector<Term32> ids;
  ids.reserve(named.size() + 1);
  for (const std::string& id : named) ids.push_back(term_of("id", id));
  if (typed.size() >= kIdPrefix) ids.push_back(term_of("id*", typed.substr(0, kIdPrefix)));
  if (auto done = search_where(gateway, {{type_term(row->removed_by)}, ids}, end, look, gone); !done)
    return done.refusal();
  return found;
}

Result<RecordPtr> last_record_with(Gateway& gateway, Event::BodyCase type, const std::string& id, LogIndex upto,
                                   const std::function<bool()>& gone) {
  LogIndex end = end_of_search(gateway, upto), found;
  const LookAtRecord look = [&](const Record& record) {
    for (const Event& event : record.events())
      if (event.body_case() == type && event.id() == id) found = LogIndex{record.index()};
  };
  if (auto done = search_where(gateway, {{type_term(type)}, {term_of("id", id)}}, end, look, gone); !done)
    return done.refusal();
  return found == LogIndex{} ? Result<RecordPtr>{RecordPtr{}} : gateway.record(found);
}

Result<std::vector<PastService>> services_ever(Gateway& gateway, const std::string& name, const std::string& stack,
                                               const std::function<bool()>& gone) {
  std::vector<PastService> found;
  const auto add = [&](const std::string& id, const ServiceSpec& spec) {
    if (name.empty() ? stack_in(spec.labels()) == stack : spec.name() == name) found.push_back({id, spec.name()});
  };
  const auto begun = look_at_beginning(gateway, [&](const View& view) {
    for (const ServicePtr& service : view.services()) add(service->id(), service->spec());
  });
  if (!begun) return begun.refusal();
  TermQuery creations{{type_term(Event::kServiceCreated)}};
  if (!name.empty()) creations.push_back({term_of(row_of(Aggregate::service).name, name)});
  const LookAtRecord look = [&](const Record& record) {
    for (const Event& event : record.events())
      if (event.has_service_created()) add(event.id(), event.service_created().spec());
  };
  LogIndex end = end_of_search(gateway, kOpenEnd);
  if (auto done = search_where(gateway, creations, end, look, gone); !done) return done.refusal();
  return found;
}

Result<std::vector<std::uint64_t>> removals_in_stack(Gateway& gateway, const std::string& stack, LogIndex upto,
                                                     const std::function<bool()>& gone) {
  std::vector<std::uint64_t> removals;
  if (stack.empty()) return removals;
  std::set<std::string> parts;
  const auto begun = look_at_beginning(gateway, [&](const View& view) {
    for (const Aggregate kind : kPartsOfStacks)
      for (const Object& object : view.objects(kind))
        if (stack_in(object.labels()) == stack) parts.insert(object.id());
  });
  if (!begun) return begun.refusal();
  TermQuery query{{}};
  for (const Aggregate kind : kPartsOfStacks)
    query[0].insert(query[0].end(), {type_term(row_of(kind).created_by), type_term(row_of(kind).removed_by)});
  const LookAtRecord look = [&](const Record& record) {
    for (const Event& event : record.events()) {
      if (stack_given(event) == stack && parts.insert(event.id()).second) removals.clear();
      if (removes_object(event) && parts.erase(event.id()) > 0) removals.push_back(record.index());
    }
  };
  LogIndex end = end_of_search(gateway, upto);
  if (auto done = search_where(gateway, query, end, look, gone); !done) return done.refusal();
  std::ranges::reverse(removals);
  return removals;
}

}  // namespace skein
