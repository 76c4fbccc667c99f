#include "tools/skein/commands/stack_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/spec/skein_labels.h"
#include "runtime/api/json/change_json.h"
#include "runtime/query/spec_state.h"
#include "tools/skein/format/change_text.h"
#include "tools/skein/rehearsal/cluster_copy.h"
#include "tools/skein/rehearsal/rehearsal_report.h"

namespace skein::cli {
namespace {

// A deployment changes neither nodes nor the cluster, but the start of the copy's leader may.
SpecState deployable_state(const ReadCopy& read) {
  SpecState state;
  read([&state](const View& view) { state = spec_state_of(view); });
  std::erase_if(state.objects, [](const Object& object) { return !row_of(object.kind()).is_named(); });
  return state;
}

std::map<std::string, Object> deployed_by_id(const SpecState& state) {
  std::map<std::string, Object> all;
  for (const Object& object : state.objects) all.emplace(object.id(), object);
  return all;
}

// Each deployment runs a job again, also if its spec is the same.
void add_job_runs(const SpecState& before, const SpecState& after, std::vector<ObjectChange>& changes) {
  std::map<std::string, Object> earlier = deployed_by_id(before);
  for (const Object& object : after.objects) {
    const ServicePtr was = earlier[object.id()].as<Service>(), is = object.as<Service>();
    if (!was || is->job_status().iteration() == was->job_status().iteration() || service::cron_of(is->spec())) continue;
    auto listed = std::ranges::find(changes, object.id(), &ObjectChange::id);
    if (listed == changes.end()) listed = changes.insert(listed, compare_objects(object, object, {}));
    listed->set_runs_again(true);
  }
}

ChangeReport planned_changes(const SpecState& before, const SpecState& after, bool show_values) {
  const std::optional<std::string> key = show_values ? std::nullopt : std::optional{std::string{}};
  std::vector<ObjectChange> changes = *compare_states(before, after, {}, key);
  add_job_runs(before, after, changes);
  std::map<std::string, Object> later = deployed_by_id(after);
  const CompareOptions options{[&later](const std::string& id) { return later[id] ? later[id].name() : ""; },
                               hiding(key)};
  ChangeReport report;
  for (ObjectChange& change : changes) {
    // Credentials are stored anew whenever they are sent.
    auto& fields = *change.mutable_fields();
    const auto is_sent_again = [](const FieldChange& field) {
      return field.field() == kRegistryAuthField && field.reason() == FieldChange::REPLACED;
    };
    fields.erase(std::remove_if(fields.begin(), fields.end(), is_sent_again), fields.end());
    if (change.how() == ObjectChange::CHANGED && fields.empty() && !change.runs_again()) continue;
    if (change.how() == ObjectChange::CREATED) {
      if (const ServicePtr service = later[change.id()].as<Service>())
        for (FieldChange& field : initial_fields(service->spec(), options)) *fields.Add() = std::move(field);
      change.clear_id();  // the real one will differ
    }
    *report.add_objects() = std::move(change);
  }
  return report;
}

Json effects_json(const RehearsalEffects& effects) {
  Json out{
      {"tasks", Json::array()}, {"waiting", Json::array()}, {"left_behind", Json::array()}, {"moves", Json::array()}};
  for (const auto& [name, tasks] : effects.tasks)
    out["tasks"].push_back(
        Json{{"service", name}, {"start", tasks.start}, {"stop", tasks.stop}, {"later", tasks.later}});
  for (const auto& [name, reasons] : effects.waiting)
    for (const auto& [reason, count] : reasons)
      out["waiting"].push_back(Json{{"service", name}, {"tasks", count}, {"reason", reason}});
  for (const auto& [name, move] : effects.moves)
    out["moves"].push_back(Json{{"volume", name}, {"from", move.from}, {"to", move.to}});
  for (const auto& [place, service] : effects.routes)
    out["routes"].push_back(Json{{"route", place}, {"service", service}});
  for (const VolumeHome& home : effects.left_behind)
    out["left_behind"].push_back(
        Json{{"service", home.service()}, {"volume", home.volume()}, {"node", home.hostname()}});
  return out;
}

void print_plan_text(Terminal& console, const StackParts& parts, const ChangeReport& report,
                     const RehearsalEffects& effects) {
  console.out << printable("Plan for stack {} as of index {}:\n", parts.name, report.from_index());
  if (report.objects().empty()) console.out << "No spec changes.\n";
  print_changes(console, report);
  console.out << "\nRehearsed on a copy; nothing was changed.\n";
  print_effects(console.out, effects);
  if (!report.objects().empty() || !effects.tasks.empty())
    console.out << printable("\nTo deploy this plan, replace --plan by --if-unchanged-since {}\n", report.from_index());
}

// The copy has no images, so the real manager says what their names mean. One of the previous release pins none.
ClusterAccess with_real_images(Session& session, ClusterAccess copy) {
  copy.submit = [&session, submit = copy.submit](Command command) -> Result<Outcome> {
    if (!command.has_update_service()) return submit(std::move(command));
    const Result<PinnedImage> pinned = session.client->pin_image(command);
    if (!pinned && pinned.refusal().code != Errc::unimplemented) return pinned.refusal();
    if (pinned && !pinned->warning().empty()) session.console.err << pinned->warning() << '\n';
    if (pinned && pinned->has_pin())
      *command.mutable_update_service()->mutable_spec()->mutable_task()->mutable_container()->mutable_pin() =
          pinned->pin();
    return submit(std::move(command));
  };
  return copy;
}

}  // namespace

Result<bool> print_stack_plan(Session& session, const StackParts& parts, const StackObjects* checked,
                              const PlanOutput& output) {
  const auto copy = ClusterCopy::take(session);
  if (!copy) return copy.refusal();
  const ReadCopy read = [&copy](const auto& reader) { (*copy)->read(reader); };
  Terminal& console = session.console;
  const RehearsalPicture at_first = picture_at_rest(console, read);
  const SpecState before = deployable_state(read);
  const StackDeployment::Notify notify{[](const std::string&) {},
                                       [&console](const std::string& text) { console.err << text << '\n'; }};
  if (Result<void> done = StackDeployment{parts, with_real_images(session, (*copy)->access()), notify, checked}.run();
      !done)
    return done.refusal();
  const RehearsalEffects effects = effects_between(at_first, picture_at_rest(console, read));
  ChangeReport report = planned_changes(before, deployable_state(read), output.show_values);
  report.set_from_index((*copy)->taken_at().index.value());
  report.set_from_ns((*copy)->taken_at().time.ns);
  const bool differs = !report.objects().empty() || !effects.tasks.empty();
  if (output.format == Format::table) return print_plan_text(console, parts, report, effects), differs;
  Json plan = changes_to_json(report);
  plan["differs"] = differs;
  plan["rehearsal"] = effects_json(effects);
  console.out << Printable::json(dump(plan)) << '\n';
  return differs;
}

}  // namespace skein::cli
