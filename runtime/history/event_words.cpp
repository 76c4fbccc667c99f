#include "runtime/history/event_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <vector>

#include "events/base/clock.h"
#include "events/domain/alarms.h"
#include "events/domain/canary.h"
#include "events/views/aggregates.h"
#include "events/views/event_targets.h"
#include "runtime/api/control_operations.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/record_json.h"
#include "runtime/query/state_names.h"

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
    case Event::kNodeTunnelSet:
      if (!event.node_tunnel_set().has_tunnel()) return "needs no tunnel";
      return "in the tunnel as " + event.node_tunnel_set().tunnel().address();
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

std::string certificate_text(const Event& event) {
  switch (event.body_case()) {
    case Event::kAcmeAccountChanged: {
      const AcmeAccount& account = event.acme_account_changed().account();
      return account.has_problem() ? account.problem().text() : account.url();
    }
    case Event::kCertificateUseChanged:
      return event.certificate_use_changed().services().empty() ? "no route uses it" : "";
    case Event::kCertificateInstalled: {
      const CertificateFacts& facts = event.certificate_installed().facts();
      return (facts.source() == CertificateFacts::SECRET ? "from the secret " + facts.origin()
                                                         : "by " + facts.issuer()) +
             ", valid until " + rfc3339({facts.not_after_ns()}).substr(0, 19) + "Z";
    }
    case Event::kCertificateOrderBegun:
      return "at " + event.certificate_order_begun().order().directory();
    case Event::kCertificateOrderAdvanced:
      return event.certificate_order_advanced().url();
    case Event::kCertificateAttemptFailed:
      return event.certificate_attempt_failed().problem().text();
    case Event::kCertificateNoted: {
      const CertificateNoted& noted = event.certificate_noted();
      return noted.secret_problem().empty() ? noted.warning() : noted.secret_problem();
    }
    default:
      return {};
  }
}

void add_access_details(const AccessLogged& access, std::vector<std::string>& parts) {
  if (!access.image().empty()) parts.push_back("image " + access.image());
  for (const std::string& mount : access.mounts()) parts.push_back("mount " + mount);
  parts.insert(parts.end(), access.options().begin(), access.options().end());
}

// "container exec web.1: sh"
std::string access_words(const AccessLogged& access) {
  std::string text = access.action();
  if (!access.name().empty()) text += " " + access.name();
  if (!access.program().empty()) text += ": " + access.program();
  if (!access.refusal().empty()) return text + " was refused: " + access.refusal();
  std::vector<std::string> parts{text};
  add_access_details(access, parts);
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string failure_words(const TaskFailureDescribed& failure) {
  constexpr double kMiB = 1024 * 1024;
  return fmt::format(
      "its node had {:.0f} MiB of memory left, and waited for memory {:.0f} %, processors {:.0f} %, disks "
      "{:.0f} % of the time",
      static_cast<double>(failure.memory_available_bytes()) / kMiB, failure.memory_pressure_percent(),
      failure.cpu_pressure_percent(), failure.io_pressure_percent());
}

std::string alarm_text(const Event& event) {
  if (!alarms::is_about_alarms(event)) return {};
  if (event.has_alarms_silenced()) {
    const std::int64_t until_ns = event.alarms_silenced().until_ns();
    return (event.id().empty() ? "all" : event.id()) + ": " +
           (until_ns == 0 ? "the silence is lifted" : "silent until " + rfc3339(WallTime{until_ns}));
  }
  std::string text = "receiver " + event.id();
  if (event.has_alarm_receiver_added())
    text += ": " + alarms::type_name(event.alarm_receiver_added().receiver().type());
  if (event.has_alarm_receiver_failed()) text += ": " + event.alarm_receiver_failed().failure();
  for (const Alarm& alarm : event.alarms_sent().began()) text += "; " + alarm.kind() + " " + alarm.name();
  for (const Alarm& alarm : event.alarms_sent().ended()) text += "; the end for " + alarm.kind() + " " + alarm.name();
  return text;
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

std::string what_happened(const Event& event) {
  for (const auto& text : {task_text(event), node_text(event), service_text(event), cluster_text(event),
                           certificate_text(event), volume_event_words(event), alarm_text(event)})
    if (!text.empty()) return text;
  return other_text(event);
}

std::string what_happened_to(const std::string& name, const Event& event) {
  std::string text = what_happened(event);
  if (text == name) return "";
  return text.starts_with(name + ": ") ? text.substr(name.size() + 2) : text;
}

std::string action_in_report(const Origin& origin, const Event& event) {
  if (event.has_access_logged()) return event.access_logged().action();
  const google::protobuf::OneofDescriptor* bodies = Command::descriptor()->FindOneofByName("body");
  for (int i = 0; i < bodies->field_count(); ++i) {
    if (bodies->field(i)->message_type()->name() != origin.command_kind()) continue;
    Command command;
    Command::GetReflection()->MutableMessage(&command, bodies->field(i));
    if (event.has_service_rolled_back()) command.mutable_update_service()->set_rollback(true);
    if (const std::string_view action = action_of(command); !action.empty()) return std::string{action};
  }
  return event_type(event);
}

std::string object_in_report(const std::string& name, const Event& event) {
  if (const std::string_view own = name_in(event); !own.empty()) return std::string{own};
  if (event.has_contents_dropped()) {
    std::set<std::string> names;
    for (const ContentsDropped::Version& version : event.contents_dropped().versions()) names.insert(version.name());
    return fmt::format("{}", fmt::join(names, ", "));
  }
  if (event.has_access_token_created() || event.has_access_token_removed() || alarms::is_about_alarms(event))
    return event.id();
  return aggregate_of(event) == Aggregate::cluster ? "" : name;
}

std::string details_in_report(const std::string& name, const Event& event) {
  if (event.has_access_logged()) {
    const AccessLogged& access = event.access_logged();
    std::vector<std::string> parts;
    if (!access.refusal().empty()) parts.push_back(access.refusal());
    if (!access.program().empty()) parts.push_back("program " + access.program());
    add_access_details(access, parts);
    return fmt::format("{}", fmt::join(parts, ", "));
  }
  std::string text = what_happened_to(name, event);
  for (const FileReference& secret : event.service_created().spec().task().container().secrets())
    text += ", secret " + secret.name();
  return text;
}

}  // namespace skein
