#include "runtime/api/json/event_words.h"
#include "runtime/api/json/certificate_json.h"

#include <fmt/format.h>

#include <algorithm>

#include "events/base/ascii.h"
#include "events/base/clock.h"
#include "events/domain/canary.h"
#include "events/views/aggregates.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/volume_words.h"

namespace skein {
namespace {

std::string short_id(const std::string& id) { return id.substr(0, 12); }

std::string spec_text(const ServiceSpec& spec) {
  std::string out = fmt::format("{}: {}, image {}", spec.name(), mode_name(spec), spec.task().container().image());
  if (spec.has_replicated()) out += fmt::format(", replicas {}", spec.replicated().replicas());
  if (spec.task().force_update() != 0) out += fmt::format(", forced {}", spec.task().force_update());
  return out;
}

std::string created_text(const TaskCreated& created) {
  std::string out = "of service " + short_id(created.service_id());
  if (created.slot() != 0) out += fmt::format(", slot {}", created.slot());
  if (!created.node_id().empty()) out += ", on node " + short_id(created.node_id());
  if (!created.replaces().empty()) out += ", in place of " + short_id(created.replaces());
  return out;
}

std::string status_text(const TaskStatus& status) {
  std::string out = state_name(status.state());
  if (!status.error().empty()) return out + ": " + status.error();
  if (!status.message().empty()) out += ": " + status.message();
  if (status.state() == TASK_FAILED || status.state() == TASK_COMPLETE)
    out += fmt::format(" (exit code {})", status.exit_code());
  return out;
}

std::string node_spec_text(const NodeSpec& spec) {
  std::string out = fmt::format("{}, {}", name_of(spec.role()), name_of(spec.availability()));
  for (const Label& label : spec.labels()) out += ", " + label.key() + "=" + label.value();
  return out;
}

std::string node_status_text(const NodeStatus& status) {
  std::string out{name_of(status.state())};
  if (!status.message().empty()) out += ": " + status.message();
  // Records of release 0.2 keep `early` when the node is back.
  return status.early() && status.state() == NodeStatus::DOWN ? out + " (single replicas still wait for it)" : out;
}

std::string progress_text(const UpdateStatus& status) {
  std::string out{name_of(status.state())};
  return status.message().empty() ? out : out + ": " + status.message();
}

std::string task_text(const Event& event) {
  switch (event.body_case()) {
    case Event::kTaskCreated:
      return created_text(event.task_created());
    case Event::kTaskAssigned:
      return "to node " + short_id(event.task_assigned().node_id());
    case Event::kTaskHeldBack:
      return event.task_held_back().reason();
    case Event::kTaskDesiredStateSet:
      return "wanted: " + state_name(event.task_desired_state_set().desired());
    case Event::kTaskObserved:
      return status_text(event.task_observed().status());
    default:
      return "";
  }
}

std::string attached_text(const AttachedContainer& container) {
  std::string text = "container " + container.name();
  if (container.networks().empty()) return text + " has left the swarm's networks";
  for (const TaskNetwork& network : container.networks())
    for (const std::string& address : network.addresses()) text += " " + address;
  return text;
}

std::string node_text(const Event& event) {
  switch (event.body_case()) {
    case Event::kNodeJoined:
      return fmt::format("{} as {}", event.node_joined().description().hostname(), name_of(event.node_joined().role()));
    case Event::kNodeSpecChanged:
      return node_spec_text(event.node_spec_changed().spec());
    case Event::kNodeStatusChanged:
      return node_status_text(event.node_status_changed().status());
    case Event::kNodeRoleChanged:
      return std::string{name_of(event.node_role_changed().role())};
    case Event::kNodeDescribed:
      return event.node_described().description().hostname();
    case Event::kNodeAddressed:
      return "on the ingress network as " + event.node_addressed().ingress_address();
    case Event::kNodeContainerAttached:
      return attached_text(event.node_container_attached().container());
    default:
      return "";
  }
}

std::string canary_text(const Canary& canary) {
  if (canary.order() == Canary::NONE) return canary::words(canary);
  return canary.order() == Canary::REJECT ? "the canary is to be rolled back" : "the canary is to go on";
}

std::string service_text(const Event& event) {
  switch (event.body_case()) {
    case Event::kServiceCreated:
      return spec_text(event.service_created().spec());
    case Event::kServiceUpdated:
      return spec_text(event.service_updated().spec());
    case Event::kServiceRolledBack:
      return event.service_rolled_back().automatic() ? "because the update failed" : "as requested";
    case Event::kServiceUpdateProgressed:
      return progress_text(event.service_update_progressed().status());
    case Event::kServiceCanaryProgressed:
      return canary_text(event.service_canary_progressed().canary());
    default:
      return "";
  }
}

std::string revert_words(const RevertBegun& begun) {
  const RevertIntent& intent = begun.intent();
  const std::string what = !intent.stack().empty()            ? "stack " + intent.stack()
                           : !intent.service().empty()        ? "service " + intent.service()
                           : !intent.undone_command().empty() ? "command " + intent.undone_command()
                                                              : "the cluster";
  return fmt::format("{} to index {}, steps: {}", what, intent.to_index(), begun.steps());
}

template <class Version>
std::string version_words(const Version& version) {
  return fmt::format("version {} of {} {}", version.number(), version.secret() ? "secret" : "config", version.name());
}

std::string dropped_versions_words(const ContentsDropped& dropped) {
  if (dropped.versions().empty()) return "";
  const std::string first = version_words(dropped.versions(0));
  return dropped.versions_size() == 1 ? first : fmt::format("{} and {} more", first, dropped.versions_size() - 1);
}

std::string cluster_text(const Event& event) {
  const auto where = [](const auto& body, const char* words) {
    return fmt::format("volume {} of {} {} {}", body.volume(), body.service(), words, body.hostname());
  };
  switch (event.body_case()) {
    case Event::kRevertBegun:
      return revert_words(event.revert_begun());
    case Event::kRevertEnded:
      return event.revert_ended().failure().empty() ? "all steps are done" : event.revert_ended().failure();
    case Event::kContentKept:
      return version_words(event.content_kept().content());
    case Event::kContentsDropped:
      return dropped_versions_words(event.contents_dropped());
    case Event::kSettingChanged:
      return event.setting_changed().name() + " " + event.setting_changed().value();
    case Event::kRecordsDropped:
      return fmt::format("records {} to {}, by {}", event.records_dropped().first_index(),
                         event.records_dropped().last_index(), event.records_dropped().setting());
    case Event::kVolumePlaced:
      return where(event.volume_placed(), "is on");
    case Event::kVolumeLeftBehind:
      return where(event.volume_left_behind(), "is left behind on");
    case Event::kTagCreated:
      return fmt::format("{} is index {}", event.tag_created().tag().name(), event.tag_created().tag().index());
    case Event::kTagRemoved:
      return event.tag_removed().name();
    case Event::kVolumeForgotten:
      return fmt::format("volume {} of {}", event.volume_forgotten().volume(), event.volume_forgotten().service());
    default:
      return "";
  }
}

// "container exec web.1: sh"
std::string access_words(const AccessLogged& access) {
  std::string text = access.action();
  if (!access.name().empty()) text += " " + access.name();
  if (!access.program().empty()) text += ": " + access.program();
  if (!access.refusal().empty()) return text + " was refused: " + access.refusal();
  if (!access.image().empty()) text += ", image " + access.image();
  for (const std::string& mount : access.mounts()) text += ", mount " + mount;
  for (const std::string& option : access.options()) text += ", " + option;
  return text;
}

std::string failure_words(const TaskFailureDescribed& failure) {
  constexpr double kMiB = 1024 * 1024;
  return fmt::format(
      "its node had {:.0f} MiB of memory left, and waited for memory {:.0f} %, processors {:.0f} %, disks "
      "{:.0f} % of the time",
      static_cast<double>(failure.memory_available_bytes()) / kMiB, failure.memory_pressure_percent(),
      failure.cpu_pressure_percent(), failure.io_pressure_percent());
}

std::string other_text(const Event& event) {
  switch (event.body_case()) {
    case Event::kAccessLogged:
      return access_words(event.access_logged());
    case Event::kAccessesDropped:
      return fmt::format("{} accesses were too many to be logged", event.accesses_dropped().count());
    case Event::kProblemBegan: {
      const Problem& problem = event.problem_began().problem();
      return fmt::format("{} {}: {}{}{}", problem.kind(), problem.name(), problem.what(),
                         problem.why().empty() ? "" : ": ", problem.why());
    }
    case Event::kProblemEnded: {
      const Problem& problem = event.problem_ended().problem();
      return fmt::format("{} {}: {} is over", problem.kind(), problem.name(), problem.code());
    }
    case Event::kImageRan:
      return fmt::format("{} is {:.19}", event.image_ran().reference(), event.image_ran().image().id());
    case Event::kTaskFailureDescribed:
      return failure_words(event.task_failure_described());
    case Event::kValuesErased:
      if (event.id().empty()) return fmt::format("records {}", event.values_erased().records_size());
      return fmt::format("service {}: records {}, versions of its spec {}", event.values_erased().service(),
                         event.values_erased().records_size(), event.values_erased().versions_size());
    case Event::kErasureFinished:
      return fmt::format("up to record {}", event.erasure_finished().upto());
    case Event::kClockStepped:
      return "the time was " + rfc3339(WallTime{event.clock_stepped().from_ns()});
    case Event::kTermStarted:
      return "leader " + short_id(event.term_started().leader());
    case Event::kMembershipChanged:
      return fmt::format("{} managers", event.membership_changed().peers_size());
    default: {
      const std::string* name = created_name(event);
      return name != nullptr ? *name : "";
    }
  }
}

}  // namespace

std::string state_name(TaskState state) {
  const std::string name = TaskState_Name(state);  // "TASK_RUNNING"
  return lower_case(std::string_view{name}.substr(std::min<std::size_t>(5, name.size())));
}

std::string mode_name(const ServiceSpec& spec) {
  switch (spec.mode_case()) {
    case ServiceSpec::kGlobal:
      return "global";
    case ServiceSpec::kGlobalJob:
      return "global job";
    case ServiceSpec::kReplicatedJob:
      return "replicated job";
    default:
      return "replicated";
  }
}

std::string what_happened(const Event& event) {
  for (const auto& text : {task_text(event), node_text(event), service_text(event), cluster_text(event),
                           certificate_event_words(event), volume_event_words(event)})
    if (!text.empty()) return text;
  return other_text(event);
}

}  // namespace skein
