#include "events/domain/alarms.h"

#include <algorithm>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/stamp.h"

namespace skein::alarms {
namespace {

constexpr std::size_t kAlarmNameMax = 50, kSilencedNameMax = 255;
constexpr std::int64_t kSilenceMax_ns = 30 * 86'400 * kSecondNs;

bool is_plain_name(std::string_view name, std::size_t size_max) {
  return !name.empty() && name.size() <= size_max &&
         std::ranges::all_of(name, [](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; });
}

Result<Decision> add_receiver(const Alarms& state, const AlarmReceiver& wanted) {
  if (!is_plain_name(wanted.name(), kAlarmNameMax))
    return invalid("the name of a receiver has up to 50 letters, digits, '.', '-' and '_'");
  if (!is_plain_name(wanted.cluster_name(), kSilencedNameMax))
    return invalid("the name of the cluster has up to 255 letters, digits, '.', '-' and '_'");
  if (!AlarmReceiver::Type_IsValid(wanted.type()) || !Problem::Severity_IsValid(wanted.least_severity()))
    return invalid("this cluster does not know that type of receiver, or that severity");
  if (find(state, wanted.name()) != nullptr)
    return Refusal{Errc::already_exists, "the receiver " + wanted.name() + " already exists"};
  if (state.receivers_size() >= kReceiversMax) return Refusal{Errc::exhausted, "a cluster has 20 receivers at most"};
  Event event = event_of(wanted.name());
  AlarmReceiver& added = *event.mutable_alarm_receiver_added()->mutable_receiver() = wanted;
  added.clear_open();
  added.clear_failure();
  return Decision{{std::move(event)}, {}};
}

Result<Decision> silence(const Alarms& state, const SilenceAlarms& command, WallTime now) {
  if (command.for_ns() < 0 || command.for_ns() > kSilenceMax_ns) return invalid("a silence lasts 30 days at most");
  if (command.name().size() > kSilencedNameMax) return invalid("the name has more than 255 bytes");
  const auto is_in_force = [now](const AlarmSilence& one) { return one.until_ns() > now.ns; };
  const auto same = std::ranges::find(state.silences(), command.name(), &AlarmSilence::name);
  if (same == state.silences().end() || !is_in_force(*same)) {
    if (command.for_ns() == 0) return Refusal{Errc::not_found, "there is no such silence"};
    if (std::ranges::count_if(state.silences(), is_in_force) >= kSilencesMax)
      return Refusal{Errc::exhausted, "a cluster has 1000 silences at most"};
  }
  Event event = event_of(command.name());
  event.mutable_alarms_silenced()->set_until_ns(command.for_ns() == 0 ? 0 : now.ns + command.for_ns());
  return Decision{{std::move(event)}, {}};
}

void evolve_silences(Alarms& state, const Event& event, std::int64_t now_ns) {
  auto& silences = *state.mutable_silences();
  const auto has_ended = [now_ns](const AlarmSilence& one) { return one.until_ns() <= now_ns; };
  silences.erase(std::remove_if(silences.begin(), silences.end(), has_ended), silences.end());
  AlarmSilence added;
  added.set_name(event.id());
  added.set_until_ns(event.alarms_silenced().until_ns());
  set_in_sorted(silences, &AlarmSilence::name, event.id(), added.until_ns() == 0 ? nullptr : &added);
}

}  // namespace

std::string type_name(AlarmReceiver::Type type) { return lower_case(AlarmReceiver::Type_Name(type)); }

std::optional<AlarmReceiver::Type> type_named(std::string_view name) {
  AlarmReceiver::Type type{};
  return AlarmReceiver::Type_Parse(upper_case(name), &type) ? std::optional{type} : std::nullopt;
}

const AlarmReceiver* find(const Alarms& state, std::string_view name) {
  const auto found = std::ranges::find(state.receivers(), name, &AlarmReceiver::name);
  return found == state.receivers().end() ? nullptr : &*found;
}

// The silence of a stack covers its services, whose names begin with its own.
bool is_silenced(const Alarms& state, const Problem& problem, WallTime now) {
  return std::ranges::any_of(state.silences(), [&](const AlarmSilence& one) {
    return one.until_ns() > now.ns &&
           (one.name().empty() || one.name() == problem.name() || problem.name().starts_with(one.name() + "_"));
  });
}

Result<Decision> decide(const Alarms& state, const Command& command, WallTime now) {
  if (command.has_add_alarm_receiver()) return add_receiver(state, command.add_alarm_receiver().receiver());
  if (command.has_silence_alarms()) return silence(state, command.silence_alarms(), now);
  const std::string& name = command.remove_alarm_receiver().name();
  if (find(state, name) == nullptr) return Refusal{Errc::not_found, "no such receiver: " + name};
  Event event = event_of(name);
  event.mutable_alarm_receiver_removed();
  return Decision{{std::move(event)}, {}};
}

Event event_of(const std::string& receiver) {
  Event event = event_for(receiver);
  event.set_ignorable(true);
  return event;
}

bool is_about_alarms(const Event& event) {
  return event.body_case() >= Event::kAlarmReceiverAdded && event.body_case() <= Event::kAlarmsSilenced;
}

void evolve(Alarms& state, const Event& event, const RecordHead& head) {
  if (event.has_alarms_silenced()) return evolve_silences(state, event, head.at_ns);
  auto& receivers = *state.mutable_receivers();
  if (event.has_alarm_receiver_added() || event.has_alarm_receiver_removed())
    return set_in_sorted(receivers, &AlarmReceiver::name, event.id(),
                         event.has_alarm_receiver_added() ? &event.alarm_receiver_added().receiver() : nullptr);
  const auto receiver = std::ranges::find(receivers, event.id(), &AlarmReceiver::name);
  if (receiver == receivers.end()) return;
  receiver->set_failure(event.alarm_receiver_failed().failure());
  for (const Alarm& alarm : event.alarms_sent().ended())
    set_in_sorted<Alarm>(*receiver->mutable_open(), &Alarm::id, alarm.id(), nullptr);
  for (const Alarm& alarm : event.alarms_sent().began())
    set_in_sorted(*receiver->mutable_open(), &Alarm::id, alarm.id(), &alarm);
}

}  // namespace skein::alarms
