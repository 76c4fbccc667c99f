#include "runtime/history/spec_events.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <variant>

#include "events/base/overloaded.h"
#include "events/domain/cluster.h"
#include "events/domain/erased_values.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kSpecReadWait{5000};  // the View may be ahead of the log's readers for a moment

template <class State>
Object evolved_with(Evolve<State> evolve, const Object& object, const Record& record, const Event& event) {
  auto state = object ? std::make_shared<State>(*object.as<State>()) : std::make_shared<State>();
  evolve(*state, event, {record.index(), record.at_ns()});
  return {aggregate_of(event), StatePtr<State>{std::move(state)}};
}

Object evolved_object(const Object& object, const Record& record, const Event& event) {
  if (row_of(owner_of(event)).is_singleton()) return object;
  const auto of_cluster = [&](std::monostate) { return evolved_with<Cluster>(cluster::evolve, object, record, event); };
  const auto of_table = [&]<class State>(Evolve<State> evolve) { return evolved_with(evolve, object, record, event); };
  return std::visit(overloaded{of_cluster, of_table}, row_of(aggregate_of(event)).evolve);
}

void visit_spec_events(const Record& record, const SpecReader::Visit& visit) {
  for (const Event& event : record.events()) {
    const Aggregate kind = aggregate_of(event);
    if (kind == Aggregate::cluster || row_of(kind).has_table()) visit(record, event);
  }
}

}  // namespace

ChangeAuthor author_of(const Record& record) {
  ChangeAuthor author;
  author.set_index(record.index());
  author.set_at_ns(record.at_ns());
  *author.mutable_origin() = record.origin();
  author.mutable_origin()->clear_command_fingerprint();
  return author;
}

// ---- reading -------------------------------------------------------------------------------------------------------

Result<SpecState> SpecReader::state_at(const control::Moment& at) const {
  SpecState state;
  const auto take = [&state](const View& view) { state = spec_state_of(view); };
  if (at.at_case() == control::Moment::AT_NOT_SET) {
    if (Result<void> fresh = gateway.barrier(); !fresh) return fresh.refusal();
    gateway.read(take);
    if (state.index == LogIndex{})
      return Refusal{Errc::unavailable, "this manager is stopping, or is leaving the swarm"};
    return state;
  }
  const Moment moment = at.has_index() ? Moment{LogIndex{at.index()}} : Moment{WallTime{at.time_ns()}};
  if (Result<void> read = gateway.read_specs_at(moment, take); !read) return read.refusal();
  return state;
}

Result<SpecState> SpecReader::state_at(LogIndex index) const {
  if (index == LogIndex{}) return SpecState{};
  control::Moment at;
  at.set_index(index.value());
  return state_at(at);
}

Result<std::vector<LogRange>> SpecReader::parts_with(const std::vector<int>& types, std::vector<Term32> terms,
                                                     LogRange within) const {
  std::vector<LogRange> parts;
  if (within.first > within.last) return parts;
  TermQuery query{{}, std::move(terms)};
  for (const int type : types) query.front().push_back(type_term(type));
  const auto ranges = gateway.where(query, within.first);
  if (!ranges) return ranges.refusal();
  for (const LogRange& range : *ranges) {
    const std::uint64_t last = std::min(range.last, within.last).value();
    for (std::uint64_t first = std::max(range.first, within.first).value(); first <= last;) {
      const std::uint64_t end = (first + kSpecPartRecords - 1) / kSpecPartRecords * kSpecPartRecords;
      parts.push_back({LogIndex{first}, LogIndex{std::min(end, last)}});
      first = end + 1;
    }
  }
  return parts;
}

Result<void> SpecReader::each_event(LogRange range, const Visit& visit) const {
  const std::unique_ptr<LogTail> tail = gateway.tail(range.first);
  for (std::uint64_t at = range.first.value(); at <= range.last.value();) {
    if (gone && gone()) return Refusal{Errc::unavailable, "reading the log was stopped"};
    const auto records = tail->next(kSpecReadWait);
    if (!records) return records.refusal();
    if (records->empty() || records->front()->index() != at)  // a rehearsal's log begins with its copy
      return Refusal{Errc::not_found, "record " + std::to_string(at) + " is not on this manager"};
    for (const RecordPtr& record : *records) {
      if (record->index() > range.last.value()) return {};
      const std::optional<Record> erased = with_erased_specs(*record);
      visit_spec_events(erased ? *erased : *record, visit);
      at = record->index() + 1;
    }
  }
  return {};
}

// ---- folding -------------------------------------------------------------------------------------------------------

void SpecFold::learn_networks(const SpecState& state) {
  for (const Object& object : state.objects)
    if (object.kind() == Aggregate::network) networks_[object.id()] = object.name();
}

void SpecFold::begin_with(const SpecState& state) {
  objects_.clear();
  for (const Object& object : state.objects) objects_.emplace(object.id(), object);
  learn_networks(state);
}

std::optional<SpecFold::Step> SpecFold::apply(const Record& record, const Event& event) {
  Step step;
  if (!creates_object(event)) {
    const auto known = objects_.find(event.id());
    if (known == objects_.end()) return std::nullopt;
    step.before = known->second;
  }
  if (removes_object(event)) {
    objects_.erase(event.id());
    return step;
  }
  step.after = objects_[event.id()] = evolved_object(step.before, record, event);
  if (step.after.kind() == Aggregate::network) networks_[event.id()] = step.after.name();
  return step;
}

// A network that a service uses cannot be removed, so the state before the record has those of both specs.
std::string SpecFold::network_name(const std::string& id, LogIndex index) {
  if (!networks_.contains(id))
    if (const Result<SpecState> state = reader_.state_at(prev(index))) learn_networks(*state);
  return networks_[id];
}

CompareOptions SpecFold::options_at(LogIndex index) {
  return {[this, index](const std::string& id) { return network_name(id, index); }, hiding(reader_.value_key)};
}

}  // namespace skein
