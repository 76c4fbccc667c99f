#include "runtime/history/revert/revert_moment.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "actors/plan/revert/revert_plan.h"
#include "events/domain/file_versions.h"
#include "events/domain/revert.h"
#include "events/domain/service_dirty.h"
#include "events/views/event_targets.h"
#include "runtime/history/command_search.h"
#include "runtime/history/revert/user_commands.h"

namespace skein {
namespace {

constexpr int kBetterMomentTries = 3;        // in each direction
constexpr std::size_t kUpdatesFollowed = 8;  // services whose update is looked up, for one moment

std::string author_text(const Origin& origin) {
  return fmt::format("{} via {}{}", origin.principal(), origin.via(),
                     origin.reason().empty() ? "" : " (" + origin.reason() + ")");
}

std::string burst_text(std::span<const plan::UserCommand> burst) {
  const Origin& origin = burst.front().origin;
  if (origin.revert_index() != 0)
    return fmt::format("the revert {} by {}", short_command_id(origin.revert_id()), author_text(origin));
  return fmt::format("{} command{} by {}", burst.size(), burst.size() == 1 ? "" : "s", author_text(origin));
}

Result<RecordPtr> end_of_revert(Gateway& gateway, std::uint64_t begun, std::uint64_t last) {
  return first_record_with(
      gateway, {{type_term(Event::kRevertEnded)}}, {LogIndex{begun}, LogIndex{last}}, kSearchedSegmentsMax,
      [](const Record& record) { return std::ranges::any_of(record.events(), &Event::has_revert_ended); });
}

Result<void> add_objects_of(Gateway& gateway, const Record& record, std::set<plan::ObjectName>& objects) {
  std::vector<const Event*> changes;
  for (const Event& event : record.events()) {
    const Aggregate kind = aggregate_of(event);
    if (event.has_cluster_founded()) return {};
    if (kind == Aggregate::certificate) continue;
    if (kind == Aggregate::volume && !event.volume_move_begun().move().has_restores()) continue;
    if (event.has_node_spec_changed()) objects.emplace(kind, event.id());
    if (const std::string* name = created_name(event))
      objects.emplace(kind, *name);
    else if (row_of(kind).is_named())
      changes.push_back(&event);
  }
  if (changes.empty()) return {};
  return gateway.read_specs_at(LogIndex{record.index() - 1}, [&](const View& view) {
    for (const Event* event : changes)
      if (const Object object = view.object(aggregate_of(*event), event->id()))
        objects.emplace(object.kind(), object.name());
  });
}

// The objects that were changed while a revert ran.
struct ChangesDuringRevert {
  std::set<plan::ObjectName> by_steps, by_others;
};

// `range`: from the record that begins the revert.
Result<ChangesDuringRevert> changes_during_revert(Gateway& gateway, const plan::RevertScope& scope, LogRange range) {
  ChangesDuringRevert changes;
  const auto note = [&](const Origin& origin, const plan::ObjectName& object) {
    (origin.revert_index() == range.first.value() ? changes.by_steps : changes.by_others).insert(object);
  };
  const auto commands = commands_within(gateway, scope, range);
  if (!commands) return commands.refusal();
  for (const plan::UserCommand& command : *commands)
    if (command.has_effect) note(command.origin, command.object);
  const auto note_nodes = [&](const Record& record) {
    for (const Event& event : record.events())
      if (const plan::ObjectName node{Aggregate::node, event.id()};
          event.has_node_spec_changed() && scope.has(node, {}))
        note(record.origin(), node);
    return false;
  };
  const TermQuery terms{{type_term(Event::kNodeSpecChanged)}};
  const Result<RecordPtr> read = first_record_with(gateway, terms, range, kSearchedSegmentsMax, note_nodes);
  if (!read) return read.refusal();
  return changes;
}

// Leaves out the objects that only other commands changed, and notes those that a step changed, too.
Result<void> separate_other_changes(Gateway& gateway, UndoneCommands& revert) {
  const auto changes = changes_during_revert(gateway, {.objects = revert.objects},
                                             {LogIndex{revert.before + 1}, LogIndex{revert.after}});
  if (!changes) return changes.refusal();
  for (const plan::ObjectName& object : changes->by_others) {
    if (changes->by_steps.contains(object))
      revert.overwritten.insert(object);
    else
      revert.objects.erase(object);
  }
  return revert.objects.empty() ? invalid(revert.text + " has changed nothing") : Result<void>{};
}

// Why a moment is not a good one.
struct BadMoment {
  std::string text;
  std::uint64_t before = 0;  // an earlier moment without this fault
  std::uint64_t after = 0;   // a later one; 0: there is none
};
using MomentVerdict = Result<std::optional<BadMoment>>;

class MomentJudge {
 public:
  MomentJudge(Gateway& gateway, const plan::RevertScope& scope, std::uint64_t last)
      : gateway_{gateway}, scope_{scope}, last_{last} {}

  MomentVerdict judge(const plan::RevertState& state) const {
    MomentVerdict verdict = within_revert(state);
    if (verdict && !*verdict) verdict = within_failed_update(state);
    return verdict && !*verdict ? within_burst(state) : verdict;
  }

  // Adds the first good moment from `index` on, in one direction.
  Result<void> offer(std::uint64_t index, bool earlier, RevertPlan& plan) const {
    for (int tries = 0; tries < kBetterMomentTries && index != 0 && next(LogIndex{index}) >= gateway_.first_index();
         ++tries) {
      plan::RevertState state;
      auto read =
          gateway_.read_specs_at(LogIndex{index}, [&](const View& view) { state = plan::revert_state_of(view); });
      if (!read) return read;
      const MomentVerdict verdict = judge(state);
      if (!verdict) return verdict.refusal();
      if (!*verdict) {
        OfferedMoment& offered = *plan.add_offered();
        offered.set_index(index);
        offered.set_at_ns(state.at_ns);
        offered.set_text(earlier ? "before it" : "after it");
        return {};
      }
      index = earlier ? (*verdict)->before : (*verdict)->after;
    }
    return {};
  }

 private:
  MomentVerdict within_revert(const plan::RevertState& state) const {
    if (!state.cluster->has_revert()) return std::optional<BadMoment>{};
    const RevertUnderWay& revert = state.cluster->revert();
    const Result<RecordPtr> end = end_of_revert(gateway_, state.index, last_);
    if (!end) return end.refusal();
    return std::optional{BadMoment{"This moment lies within the revert " + short_command_id(revert.id()) + ".",
                                   revert.index() - 1, *end ? (*end)->index() : 0}};
  }

  // The record with which the update of `service` has failed after `state`; nullptr if it has not.
  Result<RecordPtr> failure_of_update(const Service& service, std::uint64_t after) const {
    bool failed = false;
    const auto decides = [&](const Event& event) {
      if (event.id() != service.id()) return false;
      const UpdateStatus::State state = event.service_update_progressed().status().state();
      failed = state == UpdateStatus::PAUSED || event.service_rolled_back().automatic();
      const bool is_replaced =
          event.has_service_updated() && tasks_differ(service.spec(), event.service_updated().spec());
      return failed || state == UpdateStatus::COMPLETED || is_replaced || event.has_service_rolled_back() ||
             event.has_service_removed();
    };
    const TermQuery terms{{term_of("id", service.id())},
                          {type_term(Event::kServiceUpdateProgressed), type_term(Event::kServiceUpdated),
                           type_term(Event::kServiceRolledBack), type_term(Event::kServiceRemoved)}};
    Result<RecordPtr> found =
        first_record_with(gateway_, terms, {LogIndex{after + 1}, LogIndex{last_}}, kNearbySegmentsMax,
                          [&](const Record& record) { return std::ranges::any_of(record.events(), decides); });
    return !found || failed ? found : RecordPtr{};
  }

  MomentVerdict within_failed_update(const plan::RevertState& state) const {
    std::size_t followed = 0;
    for (const auto& [name, service] : state.services) {
      if (!service->has_previous_spec() || !scope_.has({Aggregate::service, name}, service->spec().labels())) continue;
      const UpdateStatus::State status = service->update_status().state();
      const bool is_new = status == UpdateStatus::NONE && state.at_ns - service->updated_at_ns() < kSecondNs;
      Result<RecordPtr> failure = RecordPtr{};
      if ((status == UpdateStatus::UPDATING || is_new) && ++followed <= kUpdatesFollowed)
        failure = failure_of_update(*service, state.index);
      if (!failure) return failure.refusal();
      if (!*failure && status != UpdateStatus::PAUSED) continue;
      const bool rolled_back = *failure && std::ranges::any_of((*failure)->events(), &Event::has_service_rolled_back);
      return std::optional{BadMoment{"This moment lies within an update of service " + name + " that failed.",
                                     service->spec_version() - 1, rolled_back ? (*failure)->index() : 0}};
    }
    return std::optional<BadMoment>{};
  }

  MomentVerdict within_burst(const plan::RevertState& state) const {
    const auto later = commands_after(gateway_, scope_, state.index, state.at_ns, last_);
    if (!later) return later.refusal();
    if (later->empty()) return std::optional<BadMoment>{};
    auto all = commands_until(gateway_, scope_, state.index, later->front().at_ns);
    if (!all) return all.refusal();
    all->insert(all->end(), later->begin(), later->end());
    for (const std::span<const plan::UserCommand> burst : plan::bursts_of(*all))
      if (burst.front().index <= state.index && state.index < burst.back().index)
        return std::optional{
            BadMoment{"This moment lies within a deployment or another series of changes: " + burst_text(burst) + ".",
                      burst.front().index - 1, burst.back().index}};
    return std::optional<BadMoment>{};
  }

  Gateway& gateway_;
  const plan::RevertScope& scope_;
  const std::uint64_t last_;
};

// The newest content that a service in `scope` has got from a secret or config outside it.
struct ContentChange {
  std::uint64_t index = 0;  // 0: there is none
  std::string file;         // "secret NAME"
};

ContentChange last_content_change(const View& view, const plan::RevertScope& scope) {
  ContentChange last;
  for (const ServicePtr& service : view.services()) {
    if (!scope.has({Aggregate::service, service->spec().name()}, service->spec().labels())) continue;
    file_versions::each_reference(service->spec(), [&](const FileReference& reference, bool secret) {
      const Aggregate kind = secret ? Aggregate::secret : Aggregate::config;
      const FilePtr file = secret ? view.secret(reference.id()) : view.config(reference.id());
      if (!file || scope.has({kind, file->spec().name()}, file->spec().labels())) return;
      const std::uint64_t index = std::max(file->versions().since_index(), file->versions().issued_index());
      if (index > last.index && index < service->spec_version())
        last = {index, fmt::format("{} {}", aggregate_name(kind), file->spec().name())};
    });
  }
  return last;
}

Result<UndoneCommands> last_own_burst(Gateway& gateway, const plan::RevertScope& scope, std::uint64_t last) {
  const auto commands = commands_until(gateway, scope, last, std::nullopt);
  if (!commands) return commands.refusal();
  const std::vector<std::span<const plan::UserCommand>> bursts = plan::bursts_of(*commands);
  for (auto burst = bursts.rbegin(); burst != bursts.rend(); ++burst) {
    if (std::ranges::none_of(*burst, &plan::UserCommand::has_effect)) continue;
    const std::uint64_t begun = burst->front().origin.revert_index();
    UndoneCommands undone{(begun != 0 ? begun : burst->front().index) - 1, burst->back().index, burst_text(*burst)};
    if (begun == 0) return undone;
    const auto changes = changes_during_revert(gateway, scope, {LogIndex{begun}, LogIndex{undone.after}});
    if (!changes) return changes.refusal();
    if (!changes->by_others.empty()) undone.text += ", and the other commands that were given while it ran";
    return undone;
  }
  const std::uint64_t first = gateway.first_index().value();
  return Refusal{Errc::not_found,
                 fmt::format("found no change of {} in the log{}; check the name, or give a moment with --to",
                             scope.stack.empty() ? "service " + scope.service : "stack " + scope.stack,
                             first > 1 ? fmt::format(", whose records before {} were dropped", first) : "")};
}

}  // namespace

// The leader updates a service for a new content, so that change is no command in the scope.
Result<UndoneCommands> last_burst(Gateway& gateway, const plan::RevertScope& scope, std::uint64_t last) {
  Result<UndoneCommands> burst = last_own_burst(gateway, scope, last);
  if (!burst) return burst;
  ContentChange content;
  gateway.read([&](const View& view) { content = last_content_change(view, scope); });
  if (content.index < burst->after) return burst;
  const Result<RecordPtr> record = gateway.record(LogIndex{content.index});
  if (!record) return record.refusal();
  return UndoneCommands{
      content.index - 1, content.index,
      fmt::format("the rollout of {}, which was changed by {}", content.file, author_text((*record)->origin()))};
}

Result<UndoneCommands> command_to_undo(Gateway& gateway, const std::string& typed, std::uint64_t last) {
  const Result<RecordPtr> found = find_command(gateway, typed);
  if (!found) return found.refusal();
  const Record& record = **found;
  const Origin& origin = record.origin();
  const auto begun = std::ranges::find_if(record.events(), &Event::has_revert_begun);
  const bool is_revert = begun != record.events().end();
  UndoneCommands undone{record.index() - 1, record.index(),
                        fmt::format("the {} {} by {}", is_revert ? "revert" : origin.command_kind(),
                                    short_command_id(origin.command_id()), author_text(origin)),
                        origin.command_id()};
  if (is_revert) {
    const Result<RecordPtr> end = end_of_revert(gateway, record.index(), last);
    if (!end) return end.refusal();
    RevertUnderWay under_way;
    under_way.set_id(origin.command_id());
    if (!*end) return revert::under_way(under_way);
    undone.after = (*end)->index();
    for (const RevertPart& part : begun->revert_begun().intent().parts())
      undone.objects.insert(plan::name_of_part(part));
    if (const Result<void> separated = separate_other_changes(gateway, undone); !separated) return separated.refusal();
  } else if (const Result<void> added = add_objects_of(gateway, record, undone.objects); !added) {
    return added.refusal();
  }
  if (!undone.objects.empty()) return undone;
  return invalid("cannot revert " + undone.text +
                 ": a revert changes only services, networks, secrets, configs, and labels and availability of nodes");
}

Result<void> offer_better_moments(Gateway& gateway, const plan::RevertScope& scope, const plan::RevertState& past,
                                  std::uint64_t last, RevertPlan& plan) {
  const MomentJudge judge{gateway, scope, last};
  const MomentVerdict verdict = judge.judge(past);
  if (!verdict) return verdict.refusal();
  if (!*verdict) return {};
  plan.add_warnings((*verdict)->text);
  if (Result<void> offered = judge.offer((*verdict)->before, true, plan); !offered) return offered;
  return judge.offer((*verdict)->after, false, plan);
}

}  // namespace skein
