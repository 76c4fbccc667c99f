#include "runtime/history/record_filter.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "events/base/ascii.h"
#include "events/base/ids.h"
#include "events/base/nearest_word.h"
#include "events/views/event_targets.h"
#include "runtime/api/json/record_json.h"

namespace skein {

// Those from `service` on need a seed.
enum class RecordFilter::Key : unsigned char {
  type,
  aggregate,
  id,
  principal,
  via,
  command,
  kind,
  reason,
  by,
  service,
  node,
  secret,
  stack,
  object
};

namespace {

// In the order of Key.
constexpr std::array<std::string_view, 14> kFilterKeys{"type",    "aggregate", "id",     "principal", "via",
                                                       "command", "kind",      "reason", "by",        "service",
                                                       "node",    "secret",    "stack",  "object"};
constexpr std::string_view kActingAs = " as ";

bool is_type(const std::string& type, const std::string& pattern) {
  if (pattern.ends_with('*')) return type.starts_with(std::string_view{pattern}.substr(0, pattern.size() - 1));
  return type == pattern;
}

bool any(const FilterValues& values, const auto& holds) { return std::ranges::any_of(values, holds); }

bool is_principal(const Origin& origin, const FilterValues& values) {
  if (values.contains(origin.principal()) || values.contains(person_of(origin.principal()))) return true;
  return !origin.acting_as().empty() &&
         values.contains(origin.principal() + std::string{kActingAs} + origin.acting_as());
}

bool is_via(const Origin& origin, const FilterValues& values) {
  if (values.contains(origin.via())) return true;
  const std::string program = program_of(origin.via());
  return any(values, [&](const std::string& value) { return lower_case(value) == program; });
}

bool is_command(const std::string& id, const std::string& typed) {
  return id == typed || (typed.size() >= kIdPrefix && id.starts_with(typed) && is_object_id(id));
}

bool is_event_id(const std::string& id, const std::string& typed) {
  constexpr std::size_t kShortestId = 25;  // shorter ones are names, which match only as they are printed
  if (typed.size() < kIdPrefix || !id.starts_with(typed)) return id == typed;
  return id == typed || id.size() >= kShortestId || typed.size() == kPrintedIdSize;
}

// Of all types that the pattern may mean.
std::vector<Term32> type_terms(const std::string& pattern) {
  std::vector<Term32> terms;
  const google::protobuf::OneofDescriptor* body = Event::descriptor()->FindOneofByName("body");
  for (int i = 0; i < body->field_count(); ++i)
    if (is_type(body->field(i)->message_type()->name(), pattern)) terms.push_back(type_term(body->field(i)->number()));
  if (is_type("", pattern)) terms.push_back(type_term(Event::BODY_NOT_SET));
  return terms;
}

std::vector<Term32> aggregate_terms(const std::string& name) {
  const AggregateRow* row = aggregate_named(name);
  if (row == nullptr) return {};
  return {aggregate_term(row->kind)};
}

void add_id_terms(const std::string& key, const std::string& value, std::vector<Term32>& terms) {
  terms.push_back(term_of(key, value));
  if (value.size() >= kIdPrefix) terms.push_back(term_of(key + "*", value.substr(0, kIdPrefix)));
}

// As SegmentRecorder makes them.
std::vector<Term32> terms_for(const std::string& key, const std::string& value) {
  if (key == "type") return type_terms(value);
  if (key == "aggregate") return aggregate_terms(value);
  if (key == "via") return {term_of(key, value), term_of(key, lower_case(value))};
  if (key == "principal") return {term_of(key, value), term_of(key, value.substr(0, value.rfind(kActingAs)))};
  if (key == "kind" || key == "reason" || key == "by" || key == "stack") return {term_of(key, value)};
  std::vector<Term32> terms;
  add_id_terms(key, value, terms);
  if (key == "object")
    for (const char* other : {"id", "service", "node", "secret"}) add_id_terms(other, value, terms);
  return terms;
}

}  // namespace

TermQuery RecordFilter::terms() const {
  TermQuery query;
  for (const auto& [key, values] : wanted_) {
    if (key == Key::reason && values.contains("")) continue;  // there is no term for the lack of one
    const std::string name{kFilterKeys.at(static_cast<std::size_t>(key))};
    std::vector<Term32>& group = query.emplace_back();
    for (const std::string& value : values)
      for (const Term32 term : terms_for(name, value)) group.push_back(term);
  }
  return query;
}

Result<RecordFilter> RecordFilter::parse(const std::vector<std::string>& filters) {
  RecordFilter out;
  for (const std::string& filter : filters) {
    const std::size_t equals = filter.find('=');
    const std::string name = filter.substr(0, equals);
    const auto* const found = std::ranges::find(kFilterKeys, name);
    if (found == kFilterKeys.end()) {
      const bool means_person = name == "user" || name == "person" || name == "who";
      return invalid("invalid filter '" + filter + "'" +
                     did_you_mean(means_person ? "principal" : name, {kFilterKeys.begin(), kFilterKeys.end()}));
    }
    if (equals == std::string::npos) return invalid("invalid filter '" + filter + "'");
    const auto key = static_cast<Key>(found - kFilterKeys.begin());
    const std::string value = filter.substr(equals + 1);
    if (key == Key::by && value != kByPeople)
      return invalid("invalid filter '" + filter + "': use by=people, or principal= with the name of a person");
    out.wanted_[key].insert(value);
    out.needs_seed_ = out.needs_seed_ || key >= Key::service;
  }
  return out;
}

std::string RecordFilter::text() const {
  std::string out;
  for (const auto& [key, values] : wanted_)
    for (const std::string& value : values)
      out.append(kFilterKeys.at(static_cast<std::size_t>(key))).append("=").append(value).push_back('\0');
  return out;
}

bool RecordFilter::holds(Key key, const FilterValues& values, const Origin& origin, const Event& event) const {
  const auto has_id = [&](const std::string& value) { return is_event_id(event.id(), value); };
  const bool known = event.body_case() != Event::BODY_NOT_SET;
  switch (key) {
    case Key::type:
      return any(values, [&](const std::string& value) { return is_type(event_type(event), value); });
    case Key::aggregate:
      return known && values.contains(aggregate_name(aggregate_of(event)));
    case Key::id:
      return any(values, has_id);
    case Key::principal:
      return is_principal(origin, values);
    case Key::via:
      return is_via(origin, values);
    case Key::command:
      return any(values, [&](const std::string& value) { return is_command(origin.command_id(), value); });
    case Key::kind:
      return values.contains(origin.command_kind());
    case Key::reason:
      return values.contains(origin.reason());
    case Key::by:
      return is_done_by_person(origin, event);
    case Key::service:
      return known && objects_.is_of_service(event, values);
    case Key::node:
      return known && objects_.is_of_node(origin, event, values);
    case Key::secret:
      return known && objects_.is_of_secret(event, values);
    case Key::stack:
      return known && objects_.is_of_stack(event, values);
    case Key::object:
      return any(values, has_id) || (known && objects_.is_of_object(event, values));
  }
  return false;
}

std::vector<int> RecordFilter::events_of(const Record& record) {
  std::vector<int> picked;
  for (int i = 0; i < record.events_size(); ++i) {
    const Event& event = record.events(i);
    if (needs_seed_) objects_.learn(record.index(), event);
    const auto passes = [&](const auto& filter) { return holds(filter.first, filter.second, record.origin(), event); };
    if (std::ranges::all_of(wanted_, passes)) picked.push_back(i);
  }
  if (needs_seed_) objects_.end_record();
  return picked;
}

RecordPtr RecordFilter::pick(const RecordPtr& record) {
  if (takes_all()) return record;
  const std::vector<int> events = events_of(*record);
  if (events.empty()) return nullptr;
  if (events.size() == static_cast<std::size_t>(record->events_size())) return record;
  auto picked = std::make_shared<Record>();
  for (const int i : events) *picked->add_events() = record->events(i);
  picked->set_index(record->index());
  picked->set_term(record->term());
  picked->set_at_ns(record->at_ns());
  picked->set_digest(record->digest());
  *picked->mutable_origin() = record->origin();
  return picked;
}

// What a record's own index says may be a moment of the future: then the newest state is all there is.
Result<LogIndex> seed_filter(Gateway& gateway, RecordFilter& filter, LogIndex from) {
  LogIndex seen;
  const auto reader = [&](const View& view) {
    filter.seed(view);
    seen = view.index();
  };
  if (from.value() <= 1) return seen;
  LogIndex end;
  gateway.read([&](const View& view) { end = view.index(); });
  if (from > end) {
    gateway.read(reader);
    // It may have moved past `from` meanwhile: then the past is asked after all.
    if (seen < from) return seen;
  }
  if (auto read = gateway.read_at(prev(from), reader); !read) return read.refusal();
  return seen;
}

}  // namespace skein
