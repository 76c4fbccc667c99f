#include "runtime/history/spec_diff.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/store/log_level.h"

namespace skein {
namespace {

// Gives the differing fields of one object their authors, from the changes of its records in the order of the log.
class FieldAuthors {
 public:
  explicit FieldAuthors(ObjectChange& object) {
    for (FieldChange& field : *object.mutable_fields())
      if (field.by().empty()) open_.emplace(field.field(), Open{&field});
  }
  bool empty() const { return open_.empty(); }

  void set_all(std::uint64_t index) {
    for (auto& [name, open] : open_) set(open, index, false);
  }
  // `alone`: earlier records are not taken, so one of them may be the author of another entry with the same key.
  void take(const FieldChange& step, std::uint64_t index, bool alone) {
    const std::string& name = step.field();
    const auto [first, end] = open_.equal_range(name);
    const bool shares_key = std::distance(first, end) > 1;
    for (auto same = first; same != end; ++same) {
      const FieldChange& net = *same->second.field;
      const bool exact = step.has_after() == net.has_after() && step.after() == net.after() &&
                         (net.has_after() || !shares_key || step.before() == net.before());
      if (exact || (!alone && !same->second.exact)) set(same->second, index, exact);
    }
    // The record added or removed the entry that the field is part of.
    for (auto part = open_.lower_bound(name + "."); part != open_.end() && part->first.starts_with(name + "."); ++part)
      set(part->second, index, false);
    for (std::size_t at = name.find_first_of(".["); at != std::string::npos; at = name.find_first_of(".[", at + 1))
      if (const auto whole = open_.find(name.substr(0, at)); whole != open_.end()) take_part(whole->second, index);
  }

 private:
  struct Open {
    FieldChange* field = nullptr;
    bool exact = false;  // its author has set the value that it has in the end
  };
  static void set(Open& open, std::uint64_t index, bool exact) {
    open.field->clear_by();
    open.field->add_by(index);
    open.exact = exact;
  }
  static void take_part(Open& whole, std::uint64_t index) {
    const auto& by = whole.field->by();
    if (!by.empty() && *by.rbegin() != index) whole.field->add_by(index);
  }

  std::multimap<std::string, Open> open_;
};

class AuthorSearch {
 public:
  AuthorSearch(const SpecReader& reader, const SpecState& before, ChangeReport& report, bool complete)
      : reader_{reader}, before_{before}, report_{report}, complete_{complete}, fold_{reader} {}

  Result<void> run(const SpecState& after) {
    if (Result<void> done = known_records(); !done) return done;
    if (Result<void> done = newest_updates(after); !done) return done;
    for (const bool creations : {true, false})
      if (Result<void> done = beginnings_or_ends(creations); !done) return done;
    if (Result<void> done = older_updates(); !done) return done;
    list_authors();
    return {};
  }

 private:
  Result<void> known_records();
  Result<void> newest_updates(const SpecState& after);
  Result<void> beginnings_or_ends(bool creations);
  Result<void> older_updates();
  void list_authors();
  template <class ById>
  Result<std::vector<LogRange>> parts_about(const ById& objects, const std::set<int>& types) const {
    std::vector<Term32> ids;
    ids.reserve(objects.size());
    for (const auto& [id, object] : objects) ids.push_back(term_of("id", id));
    return reader_.parts_with({types.begin(), types.end()}, std::move(ids),
                              {next(before_.index), LogIndex{report_.to_index()}});
  }

  const SpecReader& reader_;
  const SpecState& before_;
  ChangeReport& report_;
  const bool complete_;
  SpecFold fold_;
  std::map<std::uint64_t, ChangeAuthor> authors_;  // by index; also of records that later ones have overridden
};

// The comparison itself names the record of a change that is not in a spec. That record may have been dropped.
Result<void> AuthorSearch::known_records() {
  for (const ObjectChange& object : report_.objects())
    for (const FieldChange& field : object.fields())
      for (const std::uint64_t index : field.by()) {
        const Result<RecordPtr> record = reader_.gateway.record(LogIndex{index});
        if (!record && record.refusal().code != Errc::not_found) return record.refusal();
        if (record) authors_[index] = author_of(**record);
      }
  return {};
}

// A service has the index of its last update and the spec before it, so that update needs no search.
Result<void> AuthorSearch::newest_updates(const SpecState& after) {
  std::map<std::string, ObjectChange*> changed;
  for (ObjectChange& object : *report_.mutable_objects())
    if (!object.fields().empty()) changed.emplace(object.id(), &object);
  if (!changed.empty()) fold_.begin_with(after);
  for (const Object& object : after.objects) {
    const ServicePtr service = object.as<Service>();
    const auto found = changed.find(object.id());
    if (!service || found == changed.end() || service->spec_version() <= before_.index.value()) continue;
    const LogIndex index{service->spec_version()};
    const Result<RecordPtr> record = reader_.gateway.record(index);
    if (!record) return record.refusal();
    const auto set_previous = [&service](const Event& event) {
      const ServiceUpdated& update = event.service_updated();
      return event.id() == service->id() && update.has_spec() && !update.keeps_previous();
    };
    if (std::ranges::none_of((*record)->events(), set_previous)) continue;
    FieldAuthors fields{*found->second};
    for (const FieldChange& step : compare_specs(service->previous_spec(), service->spec(), fold_.options_at(index)))
      fields.take(step, index.value(), true);
    authors_[index.value()] = author_of(**record);
  }
  return {};
}

// An id first occurs where its object is created, and last where it is removed.
Result<void> AuthorSearch::beginnings_or_ends(bool creations) {
  std::map<std::string, ObjectChange*> open;
  std::set<int> types;
  for (ObjectChange& object : *report_.mutable_objects()) {
    if (object.how() == ObjectChange::CHANGED || creations == (object.how() == ObjectChange::REMOVED)) continue;
    open.emplace(object.id(), &object);
    const AggregateRow& row = *aggregate_named(object.kind());
    types.insert(creations ? row.created_by : row.removed_by);
    if (!creations && row.kind == Aggregate::volume) types.insert(Event::kVolumeRemovalBegun);  // the user's command
  }
  if (open.empty()) return {};
  auto parts = parts_about(open, types);
  if (!parts) return parts.refusal();
  if (!creations) std::ranges::reverse(*parts);
  const auto look = [&](const Record& record, const Event& event) {
    if (!types.contains(event.body_case())) return;
    const auto found = open.extract(event.id());
    if (found.empty()) return;
    found.mapped()->set_by(record.index());
    authors_[record.index()] = author_of(record);
  };
  for (std::size_t read = 0; read < parts->size() && !open.empty(); ++read) {
    if (read == kAuthorParts && !complete_) return report_.set_search_limited(true), Result<void>{};
    if (Result<void> done = reader_.each_event((*parts)[read], look); !done) return done;
  }
  return {};
}

// Folds the newest parts in which these objects have changed. The last change of a field is there, or none is.
Result<void> AuthorSearch::older_updates() {
  std::map<std::string, FieldAuthors> open;
  std::set<int> types;
  for (ObjectChange& object : *report_.mutable_objects()) {
    FieldAuthors fields{object};
    if (fields.empty()) continue;
    open.emplace(object.id(), std::move(fields));
    for (const int type : spec_event_types(aggregate_named(object.kind())->kind)) types.insert(type);
  }
  if (open.empty()) return {};
  auto parts = parts_about(open, types);
  if (!parts) return parts.refusal();
  const bool limited = !complete_ && parts->size() > kAuthorParts;
  if (limited) parts->erase(parts->begin(), parts->end() - kAuthorParts);
  const Result<SpecState> start = limited ? reader_.state_at(prev(parts->front().first)) : before_;
  if (!start) return start.refusal();
  fold_.begin_with(*start);
  const auto look = [&](const Record& record, const Event& event) {
    const auto fields = may_change_spec(event.body_case()) ? open.find(event.id()) : open.end();
    const auto step = fields == open.end() ? std::nullopt : fold_.apply(record, event);
    if (!step) return;
    authors_[record.index()] = author_of(record);
    if (!step->before) return fields->second.set_all(record.index());
    const ObjectChange change = compare_objects(step->before, step->after, fold_.options_at(LogIndex{record.index()}));
    for (const FieldChange& field : change.fields()) fields->second.take(field, record.index(), false);
  };
  for (const LogRange& part : *parts)
    if (Result<void> done = reader_.each_event(part, look); !done) return done;
  for (ObjectChange& object : *report_.mutable_objects())
    if (limited && !FieldAuthors{object}.empty()) report_.set_search_limited(true);
  return {};
}

void AuthorSearch::list_authors() {
  std::set<std::uint64_t> named;
  for (const ObjectChange& object : report_.objects()) {
    named.insert(object.by());
    for (const FieldChange& field : object.fields()) named.insert(field.by().begin(), field.by().end());
  }
  for (auto& [index, author] : authors_)
    if (named.contains(index)) *report_.add_authors() = std::move(author);
}

// `hidden`: the same comparison with hidden values, which has the same objects and fields.
void take_texts(std::vector<ObjectChange> hidden, ChangeReport& report) {
  CHECK(std::ssize(hidden) == report.objects_size());
  auto shown = hidden.begin();
  for (ObjectChange& object : *report.mutable_objects()) {
    auto& fields = *(shown++)->mutable_fields();
    CHECK(fields.size() == object.fields_size());
    for (int i = 0; i < fields.size(); ++i) *fields[i].mutable_by() = object.fields(i).by();
    object.mutable_fields()->Swap(&fields);
  }
}

}  // namespace

Result<ChangeReport> diff_specs(const SpecReader& reader, const control::DiffRequest& request) {
  if (request.from().at_case() == control::Moment::AT_NOT_SET)
    return Refusal{Errc::invalid, "a comparison needs the earlier moment"};
  const Result<SpecState> after = reader.state_at(request.to());
  if (!after) return after.refusal();
  const Result<SpecState> before = reader.state_at(request.from());
  if (!before) return before.refusal();
  // Records may have followed since the present was read.
  const bool until_now = request.to().at_case() == control::Moment::AT_NOT_SET;
  if (before->index > after->index && !until_now)
    return Refusal{Errc::invalid, fmt::format("the first moment (index {}) is after the second (index {})",
                                              before->index.value(), after->index.value())};
  const SpecState& end = before->index > after->index ? *before : *after;
  // The search for authors compares values, so they are hidden afterwards.
  const ChangeScope scope{request.stack(), request.service()};
  const SpecReader with_values{reader.gateway, std::nullopt, reader.gone};
  auto changes = compare_states(*before, end, scope, std::nullopt);
  if (!changes) return changes.refusal();
  ChangeReport report;
  report.set_from_index(before->index.value());
  report.set_from_ns(before->time.ns);
  report.set_to_index(end.index.value());
  report.set_to_ns(end.time.ns);
  report.set_log_level(kPreviousLogLevel);  // that release's client prunes a stack only with it
  for (ObjectChange& change : *changes) *report.add_objects() = std::move(change);
  if (Result<void> found = AuthorSearch{with_values, *before, report, request.complete()}.run(end); !found)
    return found.refusal();
  if (reader.value_key) take_texts(*compare_states(*before, end, scope, reader.value_key), report);
  return report;
}

}  // namespace skein
