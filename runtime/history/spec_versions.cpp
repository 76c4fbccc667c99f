#include "runtime/history/spec_versions.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/erased_values.h"
#include "events/views/aggregates.h"

namespace skein {
namespace {

LogIndex newest_index(Gateway& gateway) {
  LogIndex index;
  gateway.read([&index](const View& view) { index = view.index(); });
  return index;
}

// The ids of the services that have had this name in `start` or `range`; else the one id that begins with it.
Result<std::set<std::string>> services_called(const SpecReader& reader, const std::string& typed,
                                              const SpecState& start, LogRange range) {
  std::set<std::string> by_name, by_id;
  const auto look_at = [&](const std::string& id, const std::string& name) {
    if (name == typed) by_name.insert(id);
    if (typed.size() >= kIdPrefix && id.starts_with(typed)) by_id.insert(id);
  };
  for (const Object& object : start.objects)
    if (object.kind() == Aggregate::service) look_at(object.id(), object.name());
  const auto parts = reader.parts_with(
      {Event::kServiceCreated}, {term_of("service", typed), term_of("service*", typed.substr(0, kIdPrefix))}, range);
  if (!parts) return parts.refusal();
  const auto look = [&](const Record& /*record*/, const Event& event) {
    if (event.has_service_created()) look_at(event.id(), event.service_created().spec().name());
  };
  for (const LogRange& part : *parts)
    if (Result<void> read = reader.each_event(part, look); !read) return read.refusal();
  if (!by_name.empty()) return by_name;
  if (by_id.size() == 1) return by_id;
  if (!by_id.empty())
    return Refusal{Errc::invalid, fmt::format("service {} is ambiguous ({} matches found)", typed, by_id.size())};
  const std::string since = start.index == LogIndex{} ? "" : fmt::format(" since index {}", start.index.value());
  return Refusal{Errc::not_found, fmt::format("service {} not found in the log{}", typed, since)};
}

class VersionList {
 public:
  VersionList(const SpecReader& reader, ChangeReport& report) : fold_{reader}, report_{report} {}

  void begin_with(const SpecState& state, const std::set<std::string>& ids) {
    fold_.begin_with(state);
    for (const Object& object : state.objects) {
      if (!ids.contains(object.id())) continue;
      ObjectChange& version = add({{}, object}, next(state.index));
      version.set_how(ObjectChange::KEPT);
      version.set_by(object.as<Service>()->spec_version());
    }
  }
  void take(const Record& record, const Event& event) {
    const auto step = fold_.apply(record, event);
    if (!step) return;
    if (event.has_service_update_progressed()) *newest_.at(event.id())->mutable_rollout() = status_in(step->after);
    if (!may_change_spec(event.body_case())) return;
    ObjectChange& version = add(*step, LogIndex{record.index()});
    if (event.has_service_rolled_back()) version.set_how(ObjectChange::ROLLED_BACK);
    version.set_automatic(event.service_rolled_back().automatic());
    *report_.add_authors() = author_of(record);
  }

 private:
  static const UpdateStatus& status_in(const Object& service) { return service.as<Service>()->update_status(); }

  ObjectChange& add(const SpecFold::Step& step, LogIndex index) {
    const CompareOptions options = fold_.options_at(index);
    ObjectChange& version = *report_.add_objects() = compare_objects(step.before, step.after, options);
    version.set_by(index.value());
    newest_[version.id()] = &version;
    const ServicePtr was = step.before.as<Service>(), is = step.after.as<Service>();
    if (!is) return version;
    version.set_image(is->spec().task().container().image());
    if (is->has_update_status()) *version.mutable_rollout() = is->update_status();
    if (was) {
      version.set_runs_again(is->job_status().iteration() > was->job_status().iteration());
    } else {
      for (FieldChange& field : initial_fields(is->spec(), options)) *version.add_fields() = std::move(field);
      version.set_values_erased(has_erased_values(is->spec()));
    }
    return version;
  }

  SpecFold fold_;
  ChangeReport& report_;
  std::map<std::string, ObjectChange*> newest_;  // by id; in report_
};

// Of the versions with which a history begins. Their records may have been dropped.
Result<void> add_earlier_authors(Gateway& gateway, ChangeReport& report) {
  for (const ObjectChange& version : report.objects()) {
    const Result<RecordPtr> record = gateway.record(LogIndex{version.by()});
    if (record) *report.add_authors() = author_of(**record);
    if (!record && record.refusal().code != Errc::not_found) return record.refusal();
  }
  return {};
}

// Ranges that cover the indexes. Reading on is quicker than a new state if the next index is near.
std::vector<LogRange> runs_of(const std::set<std::uint64_t>& indexes) {
  std::vector<LogRange> runs;
  for (const std::uint64_t index : indexes) {
    if (runs.empty() || index - runs.back().last.value() > kSpecPartRecords) runs.push_back({LogIndex{index}, {}});
    runs.back().last = LogIndex{index};
  }
  return runs;
}

// A time before the first record of a complete log leaves nothing out.
bool asks_for_whole_log(Gateway& gateway, const control::Moment& since) {
  if (!since.has_time_ns()) return since.at_case() == control::Moment::AT_NOT_SET;
  if (gateway.first_index() != LogIndex{1}) return false;
  const Result<LogIndex> first = gateway.first_since(WallTime{since.time_ns()});
  return first && *first == LogIndex{1};
}

}  // namespace

Result<ChangeReport> service_versions(const SpecReader& reader, const control::ServiceHistoryRequest& request) {
  if (Result<void> fresh = reader.gateway.barrier(); !fresh) return fresh.refusal();
  const bool whole = asks_for_whole_log(reader.gateway, request.since());
  const Result<SpecState> start =
      whole ? reader.state_at(prev(reader.gateway.first_index())) : reader.state_at(request.since());
  if (!start) return start.refusal();
  const LogRange range{next(start->index), newest_index(reader.gateway)};
  const auto ids = services_called(reader, request.service(), *start, range);
  if (!ids) return ids.refusal();
  std::vector<int> types = spec_event_types(Aggregate::service);
  types.push_back(Event::kServiceUpdateProgressed);
  std::vector<Term32> terms;
  for (const std::string& id : *ids) terms.push_back(term_of("id", id));
  const auto parts = reader.parts_with(types, std::move(terms), range);
  if (!parts) return parts.refusal();
  ChangeReport report;
  report.set_from_index(start->index.value());
  report.set_from_ns(start->time.ns);
  report.set_to_index(range.last.value());
  VersionList versions{reader, report};
  versions.begin_with(*start, *ids);
  if (Result<void> added = add_earlier_authors(reader.gateway, report); !added) return added.refusal();
  const auto look = [&](const Record& record, const Event& event) {
    if (aggregate_of(event) == Aggregate::service && ids->contains(event.id())) versions.take(record, event);
  };
  for (const LogRange& part : *parts)
    if (Result<void> read = reader.each_event(part, look); !read) return read.refusal();
  return report;
}

Result<ChangeReport> changed_fields(const SpecReader& reader, const control::ChangedFieldsRequest& request) {
  if (request.index_size() > kChangedRecordsMax)
    return Refusal{Errc::invalid, fmt::format("at most {} records can be asked for at once", kChangedRecordsMax)};
  const std::set<std::uint64_t> indexes{request.index().begin(), request.index().end()};
  ChangeReport report;
  if (indexes.empty()) return report;
  for (const std::uint64_t index : {*indexes.begin(), *indexes.rbegin()})
    if (const Result<RecordPtr> record = reader.gateway.record(LogIndex{index}); !record) return record.refusal();
  SpecFold fold{reader};
  const auto look = [&](const Record& record, const Event& event) {
    const auto step = may_change_spec(event.body_case()) ? fold.apply(record, event) : std::nullopt;
    if (!step || !indexes.contains(record.index())) return;
    ObjectChange& change = *report.add_objects();
    change = compare_objects(step->before, step->after, fold.options_at(LogIndex{record.index()}));
    change.set_by(record.index());
  };
  for (const LogRange& run : runs_of(indexes)) {
    const Result<SpecState> start = reader.state_at(prev(run.first));
    if (!start) return start.refusal();
    fold.begin_with(*start);
    if (Result<void> read = reader.each_event(run, look); !read) return read.refusal();
  }
  return report;
}

// The line of a changed setting has its name already.
bool is_spec_update(const Event& event) {
  return may_change_spec(event.body_case()) && !creates_object(event) && !removes_object(event) &&
         !event.has_setting_changed();
}

std::string changed_field_words(const ObjectChange& update) {
  std::string names = field_names({update.fields().begin(), update.fields().end()});
  if (update.values_erased()) names += names.empty() ? "perhaps erased values" : ", perhaps erased values";
  return names.empty() ? "nothing" : names;
}

}  // namespace skein
