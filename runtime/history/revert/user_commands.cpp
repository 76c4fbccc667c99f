#include "runtime/history/revert/user_commands.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "actors/plan/revert/revert_plan.h"
#include "events/domain/service.h"
#include "events/views/event_targets.h"
#include "events/views/object.h"

namespace skein {
namespace {

constexpr std::uint64_t kSearchPartRecords = 4096;  // a segment
constexpr int kSameObjectMax = 3;                   // so many changes of one object are in at least two bursts

bool is_revertible(Aggregate kind) {
  return kind == Aggregate::service || kind == Aggregate::network || kind == Aggregate::secret ||
         kind == Aggregate::config;
}

bool changes_a_spec(int event) {
  return is_revertible(aggregate_of_event(event)) && event != Event::kServiceUpdateProgressed &&
         event != Event::kServiceJobDue && event != Event::kServiceCanaryProgressed;
}

TermQuery terms_of_commands(const plan::RevertScope& scope) {
  TermQuery query{{}};
  for (int i = 0; i < Event::descriptor()->field_count(); ++i)
    if (const int number = Event::descriptor()->field(i)->number(); changes_a_spec(number))
      query.front().push_back(type_term(number));
  query.push_back({term_of("by", kByPeople)});
  if (!scope.stack.empty()) query.push_back({term_of("stack", scope.stack)});
  if (!scope.service.empty()) query.push_back({term_of("service", scope.service)});
  return query;
}

// The parts of `range` that may have these terms, in order; none is longer than a segment.
Result<std::vector<LogRange>> parts_to_search(Gateway& gateway, const TermQuery& terms, LogRange range) {
  Result<std::vector<LogRange>> ranges = gateway.where(terms, std::max(range.first, gateway.first_index()));
  if (!ranges) return ranges;
  std::vector<LogRange> parts;
  for (const LogRange& found : *ranges)
    for (LogIndex first = found.first, last = std::min(found.last, range.last); first <= last;) {
      const LogIndex end{((first.value() - 1) / kSearchPartRecords + 1) * kSearchPartRecords};
      parts.push_back({first, std::min(end, last)});
      first = next(end);
    }
  return parts;
}

// Until `take` returns false. REQUIRES: the records are committed.
Result<void> each_record_in(Gateway& gateway, LogRange part, const std::function<bool(const RecordPtr&)>& take) {
  const std::unique_ptr<LogTail> tail = gateway.tail(part.first);
  while (true) {
    const Result<std::vector<RecordPtr>> records = tail->next({});
    if (!records) return records.refusal();
    if (records->empty()) return {};
    for (const RecordPtr& record : *records)
      if (!take(record) || record->index() >= part.last.value()) return {};
  }
}

bool is_asked(const Record& record) { return !record.origin().command_id().empty(); }
bool is_service_event(const Event& event) { return aggregate_of(event) == Aggregate::service; }

// The indexes of the updates that set the same spec again. They keep the previous spec, but so does a change during a
// canary. REQUIRES: `records` has all events of services in `part`.
Result<std::set<std::uint64_t>> repeated_specs(Gateway& gateway, LogRange part, const std::vector<RecordPtr>& records) {
  std::map<std::string, Service> services;
  for (const RecordPtr& record : records)
    for (const Event& event : record->events())
      if (event.service_updated().keeps_previous()) services.try_emplace(event.id());
  if (!services.empty() && part.first != LogIndex{1}) {
    const Result<void> read = gateway.read_specs_at(prev(part.first), [&services](const View& view) {
      for (auto& [id, state] : services)
        if (const ServicePtr known = view.service(id)) state = *known;
    });
    if (!read) return read.refusal();
  }
  std::set<std::uint64_t> repeated;
  for (const RecordPtr& record : records)
    for (const Event& event : record->events()) {
      const auto found = services.find(event.id());
      if (found == services.end() || !is_service_event(event)) continue;
      if (service::repeats_spec(found->second, event.service_updated())) repeated.insert(record->index());
      service::evolve(found->second, event, {record->index(), record->at_ns()});
    }
  return repeated;
}

// Finds the commands in one part of the log. Most events do not name their object, so it learns the objects from the
// state before the part, when it first needs one, and from the events that create them.
class PartCommands {
 public:
  PartCommands(Gateway& gateway, const plan::RevertScope& scope, LogRange part)
      : gateway_{gateway}, scope_{scope}, part_{part} {}

  Result<std::vector<plan::UserCommand>> read() {
    std::vector<RecordPtr> records;
    const Result<void> done = each_record_in(gateway_, part_, [&](const RecordPtr& record) {
      if (is_asked(*record) || std::ranges::any_of(record->events(), is_service_event)) records.push_back(record);
      return true;
    });
    if (!done) return done.refusal();
    std::vector<plan::UserCommand> commands;
    const Result<std::set<std::uint64_t>> repeated = repeated_specs(gateway_, part_, records);
    if (!repeated) return repeated.refusal();
    for (const RecordPtr& record : records) {
      if (!is_asked(*record)) continue;
      const auto is_change = [](const Event& event) { return changes_a_spec(event.body_case()); };
      const auto event = std::ranges::find_if(record->events(), is_change);
      if (event == record->events().end() || record->events(0).has_cluster_founded()) continue;
      if (!learn(*event) && !known_.contains(event->id()))
        if (const Result<void> learned = learn_state(); !learned) return learned.refusal();
      if (const auto known = known_.find(event->id()); known != known_.end() && known->second)
        commands.push_back({record->index(), record->at_ns(), record->origin(), *known->second, removes_object(*event),
                            !repeated->contains(record->index())});
    }
    return commands;
  }

 private:
  std::optional<plan::ObjectName> if_in_scope(plan::ObjectName object, const Labels& labels) const {
    return scope_.has(object, labels) ? std::optional{std::move(object)} : std::nullopt;
  }
  template <class Spec>
  bool learn(const Event& event, const Spec& spec) {
    known_[event.id()] = if_in_scope({aggregate_of(event), spec.name()}, spec.labels());
    return true;
  }
  bool learn(const Event& event) {
    if (event.has_service_created()) return learn(event, event.service_created().spec());
    if (event.has_service_updated()) return learn(event, event.service_updated().spec());
    if (event.has_network_created()) return learn(event, event.network_created().spec());
    if (event.has_secret_created()) return learn(event, event.secret_created().spec());
    return event.has_config_created() && learn(event, event.config_created().spec());
  }
  Result<void> learn_state() {
    if (std::exchange(knows_state_, true) || part_.first == LogIndex{1}) return {};
    return gateway_.read_specs_at(prev(part_.first), [this](const View& view) {
      for (const Aggregate kind : {Aggregate::service, Aggregate::network, Aggregate::secret, Aggregate::config})
        for (const Object& object : view.objects(kind))
          known_.try_emplace(object.id(), if_in_scope({kind, object.name()}, object.labels()));
    });
  }

  Gateway& gateway_;
  const plan::RevertScope& scope_;
  const LogRange part_;
  std::map<std::string, std::optional<plan::ObjectName>> known_;  // by id; nullopt: outside the scope
  bool knows_state_ = false;
};

// Collects commands, going away from a moment, until the burst at that moment is certainly among them.
class BurstCollector {
 public:
  BurstCollector(std::optional<std::int64_t> at_ns, bool backwards) : edge_ns_{at_ns}, backwards_{backwards} {}

  bool is_too_far(std::int64_t at_ns) const {
    const bool in_revert = !commands_.empty() && commands_.back().origin.revert_index() != 0;
    return edge_ns_ && !in_revert && (backwards_ ? *edge_ns_ - at_ns : at_ns - *edge_ns_) > plan::kBurstPauseNs;
  }
  bool add(plan::UserCommand command) {  // false: there are enough
    if (edge_ns_ && !commands_.empty() &&
        (backwards_ ? plan::begins_burst(command, commands_.back()) : plan::begins_burst(commands_.back(), command)))
      return false;
    if (is_too_far(command.at_ns)) return false;
    if (edge_ns_ || command.has_effect) edge_ns_ = command.at_ns;
    const bool repeats = edge_ns_ && command.origin.revert_index() == 0 && ++counts_[command.object] >= kSameObjectMax;
    commands_.push_back(std::move(command));
    return !repeats && commands_.size() < plan::kRevertStepsMax;
  }
  std::vector<plan::UserCommand> take() && {
    if (backwards_) std::ranges::reverse(commands_);
    return std::move(commands_);
  }

 private:
  std::optional<std::int64_t> edge_ns_;  // the time of the farthest command that counts; unset: none counts yet
  const bool backwards_;
  std::vector<plan::UserCommand> commands_;
  std::map<plan::ObjectName, int> counts_;
};

Result<std::vector<plan::UserCommand>> collect_commands(Gateway& gateway, const plan::RevertScope& scope,
                                                        LogRange range, std::optional<std::int64_t> at_ns,
                                                        bool backwards) {
  Result<std::vector<LogRange>> parts = parts_to_search(gateway, terms_of_commands(scope), range);
  if (!parts) return parts.refusal();
  if (backwards) std::ranges::reverse(*parts);
  parts->resize(std::min(parts->size(), at_ns ? kNearbySegmentsMax : kSearchedSegmentsMax));
  BurstCollector collector{at_ns, backwards};
  for (const LogRange& part : *parts) {
    const Result<RecordPtr> nearest = gateway.record(backwards ? part.last : part.first);
    if (!nearest) return nearest.refusal();
    if (collector.is_too_far((*nearest)->at_ns())) break;
    Result<std::vector<plan::UserCommand>> commands = PartCommands{gateway, scope, part}.read();
    if (!commands) return commands;
    if (backwards) std::ranges::reverse(*commands);
    if (!std::ranges::all_of(*commands, [&](plan::UserCommand& each) { return collector.add(std::move(each)); })) break;
  }
  return std::move(collector).take();
}

}  // namespace

Result<std::vector<plan::UserCommand>> commands_until(Gateway& gateway, const plan::RevertScope& scope,
                                                      std::uint64_t index, std::optional<std::int64_t> at_ns) {
  return collect_commands(gateway, scope, {LogIndex{}, LogIndex{index}}, at_ns, true);
}

Result<std::vector<plan::UserCommand>> commands_after(Gateway& gateway, const plan::RevertScope& scope,
                                                      std::uint64_t index, std::int64_t at_ns, std::uint64_t last) {
  return collect_commands(gateway, scope, {LogIndex{index + 1}, LogIndex{last}}, at_ns, false);
}

Result<std::vector<plan::UserCommand>> commands_within(Gateway& gateway, const plan::RevertScope& scope,
                                                       LogRange range) {
  const Result<std::vector<LogRange>> parts = parts_to_search(gateway, terms_of_commands(scope), range);
  if (!parts) return parts.refusal();
  std::vector<plan::UserCommand> all;
  for (const LogRange& part : *parts) {
    Result<std::vector<plan::UserCommand>> commands = PartCommands{gateway, scope, part}.read();
    if (!commands) return commands;
    std::ranges::move(*commands, std::back_inserter(all));
  }
  return all;
}

Result<RecordPtr> first_record_with(Gateway& gateway, const TermQuery& terms, LogRange range, std::size_t segments_max,
                                    const std::function<bool(const Record&)>& accepts) {
  const Result<std::vector<LogRange>> parts = parts_to_search(gateway, terms, range);
  if (!parts) return parts.refusal();
  RecordPtr found;
  for (std::size_t i = 0; i < std::min(parts->size(), segments_max) && !found; ++i) {
    const Result<void> read = each_record_in(gateway, (*parts)[i], [&](const RecordPtr& record) {
      if (accepts(*record)) found = record;
      return !found;
    });
    if (!read) return read.refusal();
  }
  return found;
}

}  // namespace skein
